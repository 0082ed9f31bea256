// SPDX-License-Identifier: MIT
// Sentences that tell people what is wrong, several at a time.
#ifndef DAEMON_FAULTS_H
#define DAEMON_FAULTS_H

#include <stddef.h>

enum { FAULTS_MAX = 50, FAULT_MAX_BYTES = 1024, SHOWN_MAX_BYTES = 256 };

struct faults {
    int count;
    char *lines[FAULTS_MAX]; // those that had room
};

// Notes "WHERE: SENTENCE". What is beyond FAULTS_MAX is only counted.
__attribute__((format(printf, 3, 4))) void faults_add(struct faults *faults, const char *where,
                                                      const char *format, ...);

// Notes a complete line.
void faults_add_line(struct faults *faults, const char *line);

// Forgets them all.
void faults_clear(struct faults *faults);

// A word that somebody has written, with what a terminal would obey as \xNN. What does not fit is
// left out.
struct shown {
    char text[SHOWN_MAX_BYTES];
};
struct shown shown_word(const char *word);

#endif
