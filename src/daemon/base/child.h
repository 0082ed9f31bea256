// SPDX-License-Identifier: MIT
// Programs that run beside the agent, each in a process group of its own, for a limited time. All
// of it runs in the loop's thread, and waits for nothing.
#ifndef DAEMON_CHILD_H
#define DAEMON_CHILD_H

#include <stdbool.h>
#include <stdint.h>

struct uv_loop_s;
struct child;

struct child_plan {
    char *const *words;       // the program, looked for in PATH, and its arguments, then NULL
    char *const *environment; // all of it, then NULL
    const char *input;        // a line for its standard input; NULL: none
    bool is_silent;           // what it writes is dropped; it has no input
    int64_t timeout_ms;       // then its group gets SIGTERM,
    int64_t grace_ms;         // and SIGKILL so much later
};

enum child_end {
    CHILD_EXITED,    // number: its status
    CHILD_KILLED,    // number: a signal
    CHILD_TIMED_OUT, // number: 0
    CHILD_NOT_RUN    // number: an errno
};

struct child_result {
    enum child_end end;
    int number;
};

// Called once, from the loop; then there is no child any longer.
typedef void child_ended_fn(void *context, const struct child_result *result);

// Starts a program. What it writes, on standard output too, goes to this process' standard error,
// unless it is to be silent.
// Returns 0, or a negative errno: the system lacks something just now, and nothing has happened.
int child_start(struct child **child, struct uv_loop_s *loop, const struct child_plan *plan,
                child_ended_fn *ended, void *context);

// Gives it no more than this time from now on.
void child_limit(struct child *child, int64_t timeout_ms, int64_t grace_ms);

// Kills it with its group and forgets it: `ended` is not called. NULL is allowed.
void child_kill(struct child *child);

// A sentence without a subject, such as "has ended with status 3".
struct child_text {
    char text[120];
};
struct child_text child_text(const struct child_result *result);

// Collects every child process that has ended, also those that child_start() did not start.
void child_reap_all(void);

#endif
