// SPDX-License-Identifier: MIT
// Runs a program for its output. Blocks, so the running agent must not call it.
#ifndef DAEMON_BASE_PROGRAM_OUTPUT_H
#define DAEMON_BASE_PROGRAM_OUTPUT_H

// `words` are the program and its arguments, and end in NULL. Returns what the program has printed
// within 5 s, which the caller frees, or NULL if memory is short.
char *program_output(const char *const *words);

#endif
