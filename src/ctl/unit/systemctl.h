// SPDX-License-Identifier: MIT
// Runs systemctl(1).
#ifndef CTL_SYSTEMCTL_H
#define CTL_SYSTEMCTL_H

#include <stdbool.h>

enum { SYSTEMCTL_UNITS_MAX = 128 };

struct systemctl_call {
    const char *verb;
    const char *option;                         // NULL: none
    const char *units[SYSTEMCTL_UNITS_MAX + 1]; // ends in NULL
    bool is_quiet;                              // discards the error messages
    // Gets each line of the output without its newline. NULL: the output is discarded.
    void (*on_line)(void *context, char *line);
    void *context;
};

// Waits for the program to exit, and returns whether it has succeeded.
bool systemctl_run(const struct systemctl_call *call);

#endif
