// SPDX-License-Identifier: MIT
// Jansson rejects a whole document for a NUL in a key, half a surrogate pair or a byte of Latin-1.
#include "watch_json.h"

#include "base/util/utf8.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

enum { ESCAPE_LEN = 6, HIGH_SURROGATE = 0xd800, LOW_SURROGATE = 0xdc00, SURROGATES = 0x400 };

// Returns the number of the escape \uXXXX at the start of `text`, or else -1.
static long read_escape(const char *text, size_t len)
{
    char digits[ESCAPE_LEN] = "";
    if (len < ESCAPE_LEN || text[0] != '\\' || text[1] != 'u') {
        return -1;
    }
    memcpy(digits, text + 2, ESCAPE_LEN - 2);
    return strspn(digits, "0123456789abcdefABCDEF") == ESCAPE_LEN - 2 ? strtol(digits, NULL, 16)
                                                                      : -1;
}

static bool is_surrogate(long code, long first)
{
    return code >= first && code < first + SURROGATES;
}

// Returns the length of the first character or escape. Sets `substitute` unless it can stay.
static size_t examine(const char *text, size_t len, const char **substitute)
{
    const long code = read_escape(text, len);
    if (code == 0) {
        *substitute = "";
        return ESCAPE_LEN;
    }
    if (is_surrogate(code, HIGH_SURROGATE) &&
        is_surrogate(read_escape(text + ESCAPE_LEN, len - ESCAPE_LEN), LOW_SURROGATE)) {
        return 2 * (size_t)ESCAPE_LEN;
    }
    if (is_surrogate(code, HIGH_SURROGATE) || is_surrogate(code, LOW_SURROGATE)) {
        *substitute = "?";
        return ESCAPE_LEN;
    }
    // The second backslash begins no escape.
    if (len >= 2 && text[0] == '\\' && text[1] == '\\') {
        return 2;
    }
    const size_t char_len = utf8_char_len((const uint8_t *)text, len);
    if (char_len == 0) {
        *substitute = "?";
        return 1;
    }
    return char_len;
}

json_t *watch_json_parse(const char *payload, size_t len)
{
    char text[WATCH_PAYLOAD_MAX_BYTES];
    size_t used = 0;
    if (len == 0 || len > sizeof text) {
        return NULL;
    }

    for (size_t at = 0; at < len;) {
        const char *substitute = NULL;
        const size_t step = examine(payload + at, len - at, &substitute);
        if (substitute == NULL) {
            memcpy(text + used, payload + at, step);
            used += step;
        } else if (substitute[0] != '\0') {
            text[used++] = substitute[0];
        }
        at += step;
    }
    return json_loadb(text, used, JSON_DECODE_ANY | JSON_DECODE_INT_AS_REAL, NULL);
}
