// SPDX-License-Identifier: MIT
// Runs a helper program, such as systemctl, and waits for it.
#ifndef BASE_OS_SUBPROCESS_H
#define BASE_OS_SUBPROCESS_H

#include <stdbool.h>

enum { SUBPROCESS_NOT_STARTED = 126, SUBPROCESS_NOT_FOUND = 127 }; // exit statuses, as in shells

struct subprocess {
    const char *const *words; // the program and its arguments; ends in NULL
    bool is_quiet;            // discard the program's standard error
    bool ignores_term;        // it must finish even if a service manager signals all processes
    // Called after the exit for each line of the output, without the newline. May be NULL.
    void (*on_line)(void *context, char *line);
    void *context;
    int timeout_ms; // the program is killed after this time; 0: never
    // While this returns true, the timeout does not begin. May be NULL.
    bool (*may_wait)(const void *context);
    bool *is_interrupted; // set if a signal, and not the timeout, ends the program; may be NULL
};

// Returns the exit status, which is 126 or 127 if the program cannot be run, or -1 if it was
// killed.
int subprocess_run(const struct subprocess *call);

// Returns up to 1 MiB of what the program has printed within 5 s, which the caller frees, or NULL
// if resources are short. Kills the program's children too. Blocks, so the running agent must not
// call it.
char *subprocess_output(const char *const *words);

// Replaces this process by the program. If that fails, prints why and returns the exit status.
int subprocess_execute(const char *const *words);

// Unblocks all signals. A child calls this before it executes a program.
void subprocess_unblock_signals(void);

#endif
