// SPDX-License-Identifier: MIT
// Compares a word with a list of its spellings.
#ifndef BASE_FORMAT_WORDS_H
#define BASE_FORMAT_WORDS_H

#include <stdbool.h>
#include <string.h>
#include <strings.h>

// Whether the first `len` bytes of `text` are one of the blank-separated words, in any case.
static inline bool word_is_one_of(const char *text, size_t len, const char *words)
{
    while (*words != '\0') {
        size_t word_len = strcspn(words, " ");
        if (word_len == len && strncasecmp(words, text, len) == 0) {
            return true;
        }
        words += word_len + (words[word_len] == ' ');
    }
    return false;
}

#endif
