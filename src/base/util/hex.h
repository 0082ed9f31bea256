// SPDX-License-Identifier: MIT
// Hexadecimal encoding. Not constant-time.
#ifndef BASE_UTIL_HEX_H
#define BASE_UTIL_HEX_H

#include <stddef.h>
#include <stdint.h>
#include <string.h>

#define HEX_DIGITS "0123456789abcdef"

// Returns the value of a digit in either case, or -1.
static inline int hex_digit(char c)
{
    return c >= '0' && c <= '9'   ? c - '0'
           : c >= 'a' && c <= 'f' ? c - 'a' + 10
           : c >= 'A' && c <= 'F' ? c - 'A' + 10
                                  : -1;
}

// Writes 2 * len lowercase digits and a NUL.
static inline void hex_encode(char *text, const uint8_t *bytes, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        text[2 * i] = HEX_DIGITS[bytes[i] >> 4];
        text[2 * i + 1] = HEX_DIGITS[bytes[i] & 15];
    }
    text[2 * len] = '\0';
}

// Decodes digits in either case. Returns the number of bytes, or SIZE_MAX if `text` is invalid or
// needs more than `size` bytes. A failure may leave `bytes` partly written.
static inline size_t hex_decode(const char *text, uint8_t *bytes, size_t size)
{
    size_t len = strlen(text);
    if (len % 2 != 0 || len / 2 > size) {
        return SIZE_MAX;
    }
    for (size_t i = 0; i < len / 2; i++) {
        int high = hex_digit(text[2 * i]), low = hex_digit(text[2 * i + 1]);
        if (high < 0 || low < 0) {
            return SIZE_MAX;
        }
        bytes[i] = (uint8_t)(high * 16 + low);
    }
    return len / 2;
}

#endif
