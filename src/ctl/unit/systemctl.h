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
    bool is_quiet;                              // suppress systemctl's error messages
    // Called for each line of systemctl's output, without the newline. If NULL, the output is
    // discarded.
    void (*on_line)(void *context, char *line);
    void *context;
};

// Runs systemctl, waits for it to exit, and returns whether it succeeded.
bool systemctl_run(const struct systemctl_call *call);

#endif
