// SPDX-License-Identifier: MIT
// A lexer for line-oriented text files. Words are separated by spaces or tabs, '#' starts a comment
// that runs to the end of the line, and lines without words are skipped.
#ifndef SIM_SCRIPT_LEXER_H
#define SIM_SCRIPT_LEXER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { LEXER_LINE_MAX = 1000, LEXER_WORDS_MAX = 72 };

struct lexer {
    char *at, *end; // unread part of a NUL-terminated text, which is split in place
    int number;     // current line number, from 1
    char *words[LEXER_WORDS_MAX];
    int count;
    const char *error; // error message, or NULL
};

// Advances to the next line that has words. Returns false at the end of the text or on an error.
bool lexer_next_line(struct lexer *lines);

// Joins the words from index `first` on with single spaces, in place. Invalidates those words.
char *lexer_join(struct lexer *lines, int first);

// Each of these functions parses one word, and returns false if the word is not valid for the type.
bool lexer_parse_count(const char *word, uint64_t max, uint64_t *count);
bool lexer_parse_time(const char *word, int64_t *ns); // parses a number of seconds below 1e6
// Parses a range of seconds, "MIN:MAX", or a single number that sets both bounds.
bool lexer_parse_range(const char *word, int64_t *shortest_ns, int64_t *longest_ns);

#endif
