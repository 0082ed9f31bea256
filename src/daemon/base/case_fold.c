// SPDX-License-Identifier: MIT
#include "case_fold.h"

#include "base/util/utf8.h"

#include <locale.h>
#include <string.h>
#include <wchar.h>
#include <wctype.h>

enum {
    SHARP_S = 0xdf,
    INVALID_BYTES = 0xdc00, // no character has these codes, so an invalid byte matches only itself
};

// Returns (locale_t)0 if the host lacks the locale's files, which only glibc needs.
static locale_t unicode_locale(void)
{
    static locale_t locale;
    static bool is_loaded;
    if (!is_loaded) {
        locale = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0);
        is_loaded = true;
    }
    return locale;
}

// Covers the common Latin, Greek and Cyrillic letters, as for a static build on Alpine.
static uint32_t fold_without_locale(uint32_t code)
{
    static const struct {
        uint32_t first, last, step, first_folded;
    } ranges[] = {
        {'A', 'Z', 1, 'a'},       {0xc0, 0xd6, 1, 0xe0},    {0xd8, 0xde, 1, 0xf8},
        {0x100, 0x12e, 2, 0x101}, {0x130, 0x130, 1, 'i'},   {0x131, 0x131, 1, 'i'},
        {0x132, 0x136, 2, 0x133}, {0x139, 0x147, 2, 0x13a}, {0x14a, 0x176, 2, 0x14b},
        {0x178, 0x178, 1, 0xff},  {0x179, 0x17d, 2, 0x17a}, {0x218, 0x21a, 2, 0x219},
        {0x386, 0x386, 1, 0x3ac}, {0x388, 0x38a, 1, 0x3ad}, {0x38c, 0x38c, 1, 0x3cc},
        {0x38e, 0x38f, 1, 0x3cd}, {0x391, 0x3a1, 1, 0x3b1}, {0x3a3, 0x3ab, 1, 0x3c3},
        {0x3c2, 0x3c2, 1, 0x3c3}, {0x400, 0x40f, 1, 0x450}, {0x410, 0x42f, 1, 0x430},
        {0x490, 0x4be, 2, 0x491},
    };
    for (size_t i = 0; i < sizeof ranges / sizeof *ranges && code >= ranges[i].first; i++) {
        const uint32_t offset = code - ranges[i].first;
        if (code <= ranges[i].last && offset % ranges[i].step == 0) {
            return ranges[i].first_folded + offset;
        }
    }
    return code;
}

static uint32_t fold_letter(uint32_t code)
{
    const locale_t locale = unicode_locale();
    if (locale == (locale_t)0) {
        return fold_without_locale(code);
    }
    // Some capitals have two small forms, such as the Greek sigma.
    return towlower_l(towupper_l(code, locale), locale);
}

// No character yields more codes than it has bytes.
static void fold(const char *text, wchar_t folded[CASE_FOLD_MAX_BYTES + 1])
{
    const char *end = text + strnlen(text, CASE_FOLD_MAX_BYTES);
    while (text < end) {
        uint32_t code = INVALID_BYTES + (uint8_t)*text;
        if (utf8_char_len((const uint8_t *)text, (size_t)(end - text)) > 0) {
            text += utf8_decode(text, &code);
        } else {
            text++;
        }

        code = fold_letter(code);
        if (code == SHARP_S) { // its capitals are SS
            code = 's';
            *folded++ = L's';
        }
        *folded++ = (wchar_t)code;
    }
    *folded = L'\0';
}

bool case_fold_contains(const char *text, const char *word)
{
    wchar_t folded_text[CASE_FOLD_MAX_BYTES + 1], folded_word[CASE_FOLD_MAX_BYTES + 1];
    fold(text, folded_text);
    fold(word, folded_word);
    return wcsstr(folded_text, folded_word) != NULL;
}
