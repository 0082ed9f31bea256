// SPDX-License-Identifier: MIT
// Decodes UTF-8 and escapes the characters that could manipulate a terminal.
#include "escape.h"

#include <stdbool.h>
#include <stdlib.h>

// Returns the byte length of the first character, or 0 if the bytes are not UTF-8.
static size_t decode(const unsigned char *text, unsigned *code)
{
    size_t len = text[0] < 0x80   ? 1
                 : text[0] < 0xc2 ? 0
                 : text[0] < 0xe0 ? 2
                 : text[0] < 0xf0 ? 3
                                  : 4;
    *code = len > 1 ? text[0] & (0x7fU >> len) : text[0];
    for (size_t i = 1; i < len; i++) {
        if ((text[i] & 0xc0) != 0x80) {
            return 0;
        }
        *code = *code << 6 | (text[i] & 0x3fU);
    }
    return len;
}

static bool is_control(unsigned code)
{
    return code < 0x20 || (code >= 0x7f && code < 0xa0) || (code >= 0x2028 && code <= 0x202e) ||
           (code >= 0x2066 && code <= 0x2069);
}

void escape_print(FILE *out, const char *text)
{
    while (text != NULL && *text != '\0') {
        unsigned code;
        size_t len = decode((const unsigned char *)text, &code);
        if (len == 0 || is_control(code)) {
            fprintf(out, "\\u%04x", len > 0 ? code : 0xfffd);
        } else {
            fwrite(text, 1, len, out);
        }
        text += len > 0 ? len : 1;
    }
}

char *escape_copy(const char *text)
{
    char *copy = NULL;
    size_t len;
    FILE *out = open_memstream(&copy, &len);
    if (out == NULL) {
        return NULL;
    }
    escape_print(out, text);
    if (fclose(out) != 0) {
        free(copy);
        return NULL;
    }
    return copy;
}
