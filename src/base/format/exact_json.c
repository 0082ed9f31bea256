// SPDX-License-Identifier: MIT
#include "exact_json.h"

#include <float.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

enum { NUMBER_MAX_BYTES = 32 };

// Whether `text` parses to exactly `number`. Uses Jansson, which is independent of the locale.
static bool reads_as(const char *text, size_t len, const json_t *number)
{
    json_t *read = json_loadb(text, len, JSON_DECODE_ANY, NULL);
    bool is_same = json_equal(read, number) != 0;
    json_decref(read);
    return is_same;
}

// Rewrites a number in place with the fewest digits that preserve it. Returns its new length.
static size_t shorten(char *text, size_t len)
{
    json_t *number = len > DBL_DIG ? json_loadb(text, len, JSON_DECODE_ANY, NULL) : NULL;
    double value = json_real_value(number);
    // Start at DBL_DIG digits: trailing zeros are not printed, so this also finds any shorter form.
    // Only subnormal numbers need the search to start at one digit.
    size_t digits = value > -DBL_MIN && value < DBL_MIN ? 1 : DBL_DIG;
    for (; json_is_real(number) && digits < DBL_DECIMAL_DIG; digits++) {
        char shorter[NUMBER_MAX_BYTES];
        size_t used = json_dumpb(number, shorter, sizeof shorter,
                                 JSON_ENCODE_ANY | JSON_REAL_PRECISION(digits));
        if (used > 0 && used < len && reads_as(shorter, used, number)) {
            memcpy(text, shorter, used);
            len = used;
            break;
        }
    }
    json_decref(number);
    return len;
}

// The length of the string literal at `text`, with its quotes.
static size_t string_length(const char *text)
{
    size_t len = 1;
    while (text[len] != '"') {
        len += text[len] == '\\' ? 2 : 1;
    }
    return len + 1;
}

static void shorten_numbers(char *text)
{
    char *to = text;
    for (char *from = text; *from != '\0';) {
        size_t len = 1, kept = 1;
        if (*from == '"') {
            len = kept = string_length(from);
        } else if (*from >= '0' && *from <= '9') {
            len = strspn(from, "0123456789.e+-");
            kept = shorten(from, len);
        }
        memmove(to, from, kept);
        to += kept;
        from += len;
    }
    *to = '\0';
}

char *exact_json_dumps(const json_t *json, size_t flags)
{
    char *text = json_dumps(json, flags | JSON_ENCODE_ANY | JSON_REAL_PRECISION(DBL_DECIMAL_DIG));
    if (text != NULL) {
        shorten_numbers(text);
    }
    return text;
}

int exact_json_write(const json_t *json, size_t flags, char *buffer, size_t size)
{
    char *text = exact_json_dumps(json, flags);
    size_t len = text != NULL ? strlen(text) : size;
    if (len < size) {
        memcpy(buffer, text, len + 1);
    }
    free(text);
    return len < size ? (int)len : -1;
}
