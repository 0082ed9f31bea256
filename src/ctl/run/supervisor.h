// SPDX-License-Identifier: MIT
// A process between the runner and its command, which ends the command in time whatever happens to
// the runner. It has a session of its own, so signals for the runner's session do not reach it.
#ifndef CTL_SUPERVISOR_H
#define CTL_SUPERVISOR_H

#include "cage.h"
#include "deadline.h"
#include "task.h"

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

enum order_kind {
    ORDER_NONE,
    ORDER_START, // start the command, which is not running
    ORDER_RENEW, // the deadline has moved, in either direction
    ORDER_END,   // send SIGTERM, and SIGKILL after the grace
    ORDER_KILL   // send SIGKILL now; the only order without a deadline
};

struct order {
    enum order_kind kind;
    struct deadline deadline;
    bool is_lock; // the role lasts for as long as the supervisor holds the connection
    int64_t slot, view, fence, epoch; // for the command's environment
};

enum report_kind {
    REPORT_STARTED, // missing if the role had ended before the command could start
    REPORT_REAPED,  // the command's own process has ended, so its pid may be reused
    REPORT_ENDED    // all its processes have ended; answers every ORDER_START
};

struct report {
    enum report_kind kind;
    pid_t pid;      // STARTED: of the command and of its process group; 0: fork() failed
    int status;     // ENDED: of the command, as from wait()
    bool was_asked; // ENDED: the command did not end by itself
};

struct supervisor {
    pid_t pid;
    int fd; // a socket for orders and reports; end of file means that the supervisor has ended
};

// Forks the supervisor, which inherits all descriptors: call this before opening others. Returns
// false, with errno, on failure.
bool supervisor_start(struct supervisor *supervisor, const struct task *task, struct cage *cage);

// Sends an order. The supervisor keeps a copy of `held_fd`, the connection to the agent, unless
// that is -1, until the command has ended. Returns false if the order was not sent.
bool supervisor_order(const struct supervisor *supervisor, const struct order *order, int held_fd);

// Reads a report. False: there is none, and `has_ended` says whether the supervisor has ended.
bool supervisor_report(const struct supervisor *supervisor, struct report *report, bool *has_ended);

#endif
