// SPDX-License-Identifier: MIT
#include "diagnostics.h"

#include "util/utf8.h"

#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void diagnostics_add_line(struct diagnostics *diagnostics, const char *line)
{
    if (diagnostics->count < DIAGNOSTICS_MAX) {
        diagnostics->lines[diagnostics->count] = strdup(line);
    }
    diagnostics->count++;
}

void diagnostics_add(struct diagnostics *diagnostics, const char *where, const char *format, ...)
{
    char line[DIAGNOSTIC_MAX_BYTES];
    int used = snprintf(line, sizeof line, "%s: ", where);
    va_list args;
    va_start(args, format);
    if (used < (int)sizeof line) {
        vsnprintf(line + used, sizeof line - (size_t)used, format, args);
    }
    va_end(args);
    diagnostics_add_line(diagnostics, line);
}

void diagnostics_add_all(struct diagnostics *diagnostics, const struct diagnostics *other)
{
    for (int i = 0; i < other->count && i < DIAGNOSTICS_MAX; i++) {
        if (other->lines[i] != NULL) {
            diagnostics_add_line(diagnostics, other->lines[i]);
        }
    }
}

void diagnostics_clear(struct diagnostics *diagnostics)
{
    for (int i = 0; i < diagnostics->count && i < DIAGNOSTICS_MAX; i++) {
        free(diagnostics->lines[i]);
    }
    *diagnostics = (struct diagnostics){0};
}

// Returns the byte length of the first character, or 0 for a control character or invalid UTF-8.
static size_t printable_len(const char *text)
{
    uint32_t code;
    size_t len = utf8_decode(text, &code);
    bool is_control = len <= 2 && (code < 0x20 || (code >= 0x7f && code < 0xa0));
    return is_control || (uint8_t)text[0] > 0xf4 ? 0 : len;
}

struct printable printable_text(const char *text)
{
    struct printable printable = {""};
    size_t used = 0;
    while (*text != '\0') {
        size_t capacity = sizeof printable.text - used, len = printable_len(text);
        int printed =
            len > 0 ? snprintf(printable.text + used, capacity, "%.*s", (int)len, text)
                    : snprintf(printable.text + used, capacity, "\\x%02x", (unsigned char)*text);
        if ((size_t)printed >= capacity) {
            printable.text[used] = '\0';
            break;
        }
        used += (size_t)printed;
        text += len > 0 ? len : 1;
    }
    return printable;
}

// --- Suggestions ---------------------------------------------------------------------------------

enum { WORD_MAX_LEN = 32 };

// Levenshtein distance.
static int levenshtein(const char *a, const char *b)
{
    int row[WORD_MAX_LEN + 1];
    int b_len = (int)strlen(b);
    for (int j = 0; j <= b_len; j++) {
        row[j] = j;
    }
    for (int i = 1; a[i - 1] != '\0'; i++) {
        int diagonal = row[0];
        row[0] = i;
        for (int j = 1; j <= b_len; j++) {
            int replaced = diagonal + (a[i - 1] != b[j - 1]);
            int inserted = row[j] < row[j - 1] ? row[j] + 1 : row[j - 1] + 1;
            diagonal = row[j];
            row[j] = replaced < inserted ? replaced : inserted;
        }
    }
    return row[b_len];
}

int edit_distance(const char *typed, const char *known)
{
    size_t len = strlen(typed);
    if (len < 2 || len > WORD_MAX_LEN || strlen(known) > WORD_MAX_LEN) {
        return EDIT_DISTANCE_UNRELATED;
    }
    bool is_prefix = strncmp(known, typed, len) == 0 && known[len] != '\0';
    int edits = is_prefix ? 1 : levenshtein(typed, known);
    return edits < EDIT_DISTANCE_UNRELATED && edits < (int)len ? edits : EDIT_DISTANCE_UNRELATED;
}
