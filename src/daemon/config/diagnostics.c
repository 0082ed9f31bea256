// SPDX-License-Identifier: MIT
#include "diagnostics.h"

#include "base/util/utf8.h"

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
