// SPDX-License-Identifier: MIT
// Derives the orders for the supervisor from the role. Reads no clock.
#ifndef CTL_DUTY_H
#define CTL_DUTY_H

#include "role.h"
#include "supervisor.h"

struct role_control {
    int64_t grace_ns;         // negative: use the group's gap
    bool is_leaving;          // the runner is exiting
    bool is_running;          // the command or one of its descendants is alive
    bool is_ending;           // the command was ordered to stop
    struct deadline deadline; // the deadline last sent to the supervisor
    int64_t epoch;            // the epoch with which the command was started
};

// Returns the next order, which the caller must send. Call repeatedly until ORDER_NONE.
struct order role_control_next(struct role_control *duty, const struct role *role, int64_t now_ns);

// Records that the command and all its descendants have exited.
void role_control_ended(struct role_control *duty);

#endif
