// SPDX-License-Identifier: MIT
// Child processes, each with its own process group and a timeout. All functions run in the loop's
// thread and never block.
#ifndef DAEMON_HOOKS_CHILD_H
#define DAEMON_HOOKS_CHILD_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

struct uv_loop_s;
struct child;

struct child_options {
    char *const *words;       // NULL-terminated argv; the program is searched in PATH
    char *const *environment; // the complete environment, NULL-terminated
    const char *input;        // a line for standard input, or NULL
    bool is_silent;           // discard all output
    int64_t timeout_ms;       // time until the process group gets SIGTERM
    int64_t grace_ms;         // time from SIGTERM to SIGKILL
    const char *program;      // NULL: the first word
    int input_fd;             // unless 0, replaces `input`; the caller keeps it
};

enum child_outcome {
    CHILD_EXITED,    // the program exited; child_result.number is its exit status
    CHILD_KILLED,    // a signal ended the program; child_result.number is the signal
    CHILD_TIMED_OUT, // the program exceeded its timeout; child_result.number is 0
    CHILD_NOT_RUN    // the program could not be executed; child_result.number is the errno
};

struct child_result {
    enum child_outcome end;
    int number;
};

// Called once, from the loop, when the program has ended. The struct child must no longer be used.
typedef void child_ended_fn(void *context, const struct child_result *result);

// Starts a program. Unless `is_silent` is set, both its output streams go to the agent's standard
// error. Returns 0, or a negative errno if a system resource is exhausted; no process has started
// in that case.
int child_start(struct child **child, struct uv_loop_s *loop, const struct child_options *options,
                child_ended_fn *ended, void *context);

// Watches a child process that the caller has started, and that has no timeout. Returns false if
// out of memory.
bool child_adopt(struct child **child, struct uv_loop_s *loop, pid_t pid, child_ended_fn *ended,
                 void *context);

// Shortens the remaining time to at most `timeout_ms`, and replaces the grace period.
void child_limit(struct child *child, int64_t timeout_ms, int64_t grace_ms);

// Kills the process group and frees the child without calling `ended`. Accepts NULL.
void child_kill(struct child *child);

// Describes a result as a sentence without a subject, such as "exited with status 3".
struct child_text {
    char text[120];
};
struct child_text child_text(const struct child_result *result);

// Reaps every exited child process, including those that child_start() did not start.
void child_reap_all(void);

#endif
