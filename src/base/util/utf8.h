// SPDX-License-Identifier: MIT
// UTF-8 validation and decoding, one character at a time.
#ifndef BASE_UTIL_UTF8_H
#define BASE_UTIL_UTF8_H

#include <stddef.h>
#include <stdint.h>

// Returns the length of the UTF-8 sequence that begins with `first`, or 0 for a continuation byte
// and for the overlong forms 0xc0 and 0xc1.
static inline size_t utf8_lead_len(uint8_t first)
{
    return first < 0x80 ? 1 : first < 0xc2 ? 0 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
}

// Returns the length of the first character, or 0 if the character is invalid (RFC 3629: shortest
// form only, no surrogates, nothing beyond U+10FFFF). `len` must be at least 1.
static inline size_t utf8_char_len(const uint8_t *text, size_t len)
{
    uint8_t first = text[0];
    size_t want = utf8_lead_len(first);
    if (want == 0 || want > len || first > 0xf4) {
        return 0;
    }
    for (size_t i = 1; i < want; i++) {
        if ((text[i] & 0xc0) != 0x80) {
            return 0;
        }
    }
    if ((first == 0xe0 && text[1] < 0xa0) || (first == 0xed && text[1] > 0x9f) ||
        (first == 0xf0 && text[1] < 0x90) || (first == 0xf4 && text[1] > 0x8f)) {
        return 0;
    }
    return want;
}

// Decodes the first character of a NUL-terminated string for display. Returns its length, or 0 for
// a malformed sequence. The range of the code point is not checked; utf8_char_len() validates.
static inline size_t utf8_decode(const char *text, uint32_t *code)
{
    const uint8_t *bytes = (const uint8_t *)text;
    size_t len = utf8_lead_len(bytes[0]);
    *code = len > 1 ? bytes[0] & (0x7fU >> len) : bytes[0];
    for (size_t i = 1; i < len; i++) {
        if ((bytes[i] & 0xc0) != 0x80) {
            return 0;
        }
        *code = *code << 6 | (bytes[i] & 0x3fU);
    }
    return len;
}

#endif
