// SPDX-License-Identifier: MIT
// Makes text from other nodes safe to print on a terminal and in line-based output.
#ifndef CTL_CMD_ESCAPE_H
#define CTL_CMD_ESCAPE_H

#include <stdio.h>

// Prints control characters, line separators and bidirectional overrides as \uXXXX, which keeps
// JSON valid, and a byte that is not UTF-8 as \ufffd. NULL prints nothing.
void escape_print(FILE *out, const char *text);

// Returns the escaped text, which the caller frees, or NULL if memory runs out.
char *escape_copy(const char *text);

#endif
