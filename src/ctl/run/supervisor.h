// SPDX-License-Identifier: MIT
// The supervisor is a child of the main actorctl process (the runner) and the parent of the
// command. It stops the command in time even if the runner dies or freezes. It has its own session,
// so it does not receive signals sent to the runner's session.
#ifndef CTL_SUPERVISOR_H
#define CTL_SUPERVISOR_H

#include "cgroup.h"
#include "container_run.h"
#include "ctl/role/directive.h"
#include "task.h"

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

enum report_type {
    REPORT_STARTED, // the command runs; not sent if the leadership or lock ended before the start
    REPORT_REAPED,  // the command's own process has ended, so its pid may be reused
    REPORT_ENDED // all the command's processes have ended; follows every DIRECTIVE_START, and any
                 // directive acknowledges it
};

struct report {
    enum report_type kind;
    pid_t pid;           // REPORT_STARTED: the command's pid and process group; 0: fork() failed
    int status;          // REPORT_ENDED: the command's wait() status
    bool was_terminated; // REPORT_ENDED: the supervisor had to signal the command
    bool is_grace_over;  // REPORT_ENDED: a process has outlasted the grace period, and was killed
    bool has_lapsed;     // REPORT_ENDED: under `hold`, it was stopped as the lease was running out
};

struct supervisor {
    pid_t pid;
    int fd; // socket to the supervisor process; end of file means that the process has ended
    struct container_run *container; // NULL: the command is no client of a container engine
};

// Forks the supervisor, which inherits all descriptors: call this before opening others, or close
// them in the task's detach(). Returns false, with errno, on failure. Either way, the
// caller closes `container`. If the supervisor dies, the caller must first kill that.
bool supervisor_start(struct supervisor *supervisor, const struct task *task,
                      struct cgroup *cgroup);

// Sends a directive to the supervisor, and returns false on failure. `held_fd` is the connection to
// the agent, or -1; the supervisor keeps a duplicate of it open until the command has ended.
bool supervisor_direct(const struct supervisor *supervisor, const struct directive *directive,
                       int held_fd);

// Reads a report without blocking. Returns false if none is pending; `has_ended` then shows whether
// the supervisor has exited.
bool supervisor_report(const struct supervisor *supervisor, struct report *report, bool *has_ended);

#endif
