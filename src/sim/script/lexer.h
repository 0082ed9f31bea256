// SPDX-License-Identifier: MIT
// A lexer for line-oriented text files. Words are separated by spaces or tabs, '#' starts a comment
// that runs to the end of the line, and lines without words are skipped.
#ifndef SIM_LINES_H
#define SIM_LINES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { LINES_MAX = 1000, WORDS_MAX = 72 };

struct lines {
    char *at, *end; // unread part of a NUL-terminated text, which is split in place
    int number;     // current line number, from 1
    char *words[WORDS_MAX];
    int count;
    const char *fault; // error message, or NULL
};

// Advances to the next line that has words. Returns false at the end of the text or on an error.
bool lines_next(struct lines *lines);

// Joins the words from index `first` on with single spaces, in place. Invalidates those words.
char *lines_join(struct lines *lines, int first);

// Parse one word. Return false if the word is not valid for the type.
bool word_is_count(const char *word, uint64_t most, uint64_t *count);
bool word_is_time(const char *word, int64_t *ns); // seconds below 1e6
bool word_is_range(const char *word, int64_t *shortest_ns, int64_t *longest_ns); // S or S:S

#endif
