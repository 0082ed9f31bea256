// SPDX-License-Identifier: MIT
#include "lexer.h"

#include "core/base/name.h"

#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

// --- Lines -------------------------------------------------------------------------------------

static void make_blank(char *text, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        if (text[i] == '\t') {
            text[i] = ' ';
        }
    }
}

// Splits a line into words. Returns an error message, or NULL.
static const char *cut(struct lexer *lines, char *text)
{
    text[strcspn(text, "#")] = '\0';
    lines->count = 0;
    char *rest, *word = strtok_r(text, " ", &rest);
    for (; word != NULL; word = strtok_r(NULL, " ", &rest)) {
        if (lines->count == LEXER_WORDS_MAX) {
            return "the line has more than 72 words";
        }
        lines->words[lines->count++] = word;
    }
    return NULL;
}

static const char *read_line(struct lexer *lines, char *text, size_t len)
{
    if (++lines->number > LEXER_LINE_MAX) {
        return "the file has more than 1000 lines";
    }
    make_blank(text, len);
    if (len > 0 && !text_is_plain(text, len)) {
        return "only UTF-8 without control characters is allowed";
    }
    return cut(lines, text);
}

bool lexer_next_line(struct lexer *lines)
{
    lines->count = 0;
    while (lines->count == 0 && lines->at < lines->end && lines->error == NULL) {
        char *text = lines->at, *stop = memchr(text, '\n', (size_t)(lines->end - text));
        stop = stop != NULL ? stop : lines->end;
        *stop = '\0';
        lines->at = stop < lines->end ? stop + 1 : stop;
        lines->error = read_line(lines, text, (size_t)(stop - text));
    }
    return lines->count > 0 && lines->error == NULL;
}

char *lexer_join(struct lexer *lines, int first)
{
    char *to = lines->words[first];
    for (int i = first; i < lines->count; i++) {
        size_t len = strlen(lines->words[i]);
        memmove(to, lines->words[i], len);
        to += len;
        *to++ = i + 1 < lines->count ? ' ' : '\0';
    }
    return lines->words[first];
}

// --- Words -------------------------------------------------------------------------------------

bool lexer_parse_count(const char *word, uint64_t max, uint64_t *count)
{
    char *end;
    errno = 0;
    unsigned long long value = strtoull(word, &end, 10);
    *count = value;
    return *word >= '0' && *word <= '9' && *end == '\0' && errno == 0 && value <= max;
}

static bool read_time(const char *word, char **end, int64_t *ns)
{
    double seconds = strtod(word, end);
    bool valid = *end != word && seconds >= 0 && seconds < 1e6;
    *ns = valid ? (int64_t)llround(seconds * 1e9) : 0;
    return valid;
}

bool lexer_parse_time(const char *word, int64_t *ns)
{
    char *end;
    return read_time(word, &end, ns) && *end == '\0';
}

bool lexer_parse_range(const char *word, int64_t *shortest_ns, int64_t *longest_ns)
{
    char *end;
    if (!read_time(word, &end, shortest_ns)) {
        return false;
    }
    *longest_ns = *shortest_ns;
    return *end == '\0' ||
           (*end == ':' && lexer_parse_time(end + 1, longest_ns) && *longest_ns >= *shortest_ns);
}
