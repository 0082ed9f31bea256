// SPDX-License-Identifier: MIT
// Derives the orders for the supervisor from the role. Reads no clock.
#ifndef CTL_DUTY_H
#define CTL_DUTY_H

#include "role.h"
#include "supervisor.h"

struct duty {
    int64_t grace_ns;         // less than 0: a gap of the group
    bool is_leaving;          // the runner is to exit
    bool is_running;          // the command, or a process that it has started
    bool is_ending;           // the command was told to stop
    struct deadline deadline; // that the supervisor was last given
    int64_t epoch;            // that the command was started with
};

// Returns the next order, which must be carried out. Call it until it returns ORDER_NONE.
struct order duty_next(struct duty *duty, const struct role *role, int64_t now_ns);

// The command and all processes that it has started have ended.
void duty_ended(struct duty *duty);

#endif
