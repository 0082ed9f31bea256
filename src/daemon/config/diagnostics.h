// SPDX-License-Identifier: MIT
// A list of error messages for the user.
#ifndef DAEMON_FAULTS_H
#define DAEMON_FAULTS_H

#include <stddef.h>

enum { FAULTS_MAX = 50, FAULT_MAX_BYTES = 1024, SHOWN_MAX_BYTES = 256 };

struct faults {
    int count;
    char *lines[FAULTS_MAX]; // the first FAULTS_MAX messages
};

// Adds "WHERE: MESSAGE". Errors beyond FAULTS_MAX are only counted.
__attribute__((format(printf, 3, 4))) void faults_add(struct faults *faults, const char *where,
                                                      const char *format, ...);

// Adds a complete line.
void faults_add_line(struct faults *faults, const char *line);

// Frees all messages and empties the list.
void faults_clear(struct faults *faults);

// User input that is safe to print: control characters and invalid UTF-8 appear as \xNN. Long input
// is truncated.
struct shown {
    char text[SHOWN_MAX_BYTES];
};
struct shown shown_word(const char *word);

#endif
