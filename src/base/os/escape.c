// SPDX-License-Identifier: MIT
// Escapes the characters that could manipulate a terminal.
#include "escape.h"
#include "base/util/utf8.h"

#include <stdbool.h>
#include <stdlib.h>

static bool is_control(uint32_t code)
{
    return code < 0x20 || (code >= 0x7f && code < 0xa0) || (code >= 0x2028 && code <= 0x202e) ||
           (code >= 0x2066 && code <= 0x2069);
}

void escape_print(FILE *out, const char *text)
{
    while (text != NULL && *text != '\0') {
        uint32_t code;
        size_t len = utf8_decode(text, &code);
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
