// SPDX-License-Identifier: MIT
// Makes text from other nodes safe to print on a terminal and in line-based output.
#ifndef BASE_OS_ESCAPE_H
#define BASE_OS_ESCAPE_H

#include <stdio.h>

// Prints `text`, writing control characters, line separators and bidirectional overrides as \uXXXX,
// which keeps JSON valid. Invalid UTF-8 bytes become \ufffd. Prints nothing if `text` is NULL.
void escape_print(FILE *out, const char *text);

// Returns the escaped text, which the caller frees, or NULL if memory runs out.
char *escape_copy(const char *text);

#endif
