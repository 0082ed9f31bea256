// SPDX-License-Identifier: MIT
// Starts programs for tests. Each program ends with the test at the latest.
#ifndef TESTS_PROCESS_H
#define TESTS_PROCESS_H

#include <stdbool.h>
#include <sys/types.h>

// Starts a program whose output goes to the file `output`, or is discarded if that is NULL.
pid_t spawn(const char *const arguments[], const char *output);
// Runs a program to its end, and returns whether it has succeeded.
bool try_program(const char *const arguments[], const char *output);
void run_program(const char *const arguments[]); // fails the test if the program fails
// Exits with status 77, which marks the test as skipped, if the program is not installed.
void skip_without(const char *program);
// Returns whether a server listens on this TCP port of 127.0.0.1.
bool is_listening(int port);

#endif
