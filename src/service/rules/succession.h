// SPDX-License-Identifier: MIT
// Decides how long a new leader waits for the watchdog of its predecessor, and when a former leader
// spares it that wait (rule L12). Reads no clock.
#ifndef SERVICE_RULES_SUCCESSION_H
#define SERVICE_RULES_SUCCESSION_H

#include <stdbool.h>
#include <stdint.h>

// Zero-initialize before use.
struct succession {
    int timeout_s;      // the longest watchdog timeout in the group
    int64_t timeout_ns; // when it was last announced
    // This node's current or last tenure:
    bool is_leader;
    bool is_cleared;  // the predecessor has reported a clean stop
    uint64_t epoch;   // 0: this node has not led
    int64_t since_ns; // when it began
    int64_t held_ns;  // the latest time at which the lease is known to have been held
    int64_t until_ns; // the end of that lease
    uint64_t heir;    // the epoch of the first leader that was seen afterwards; 0: none
};

enum succession_input_type {
    SUCCESSION_STEADY, // fields: epoch, until_ns
    SUCCESSION_UNSTEADY,
    SUCCESSION_RETAINED,     // field: until_ns
    SUCCESSION_OTHER_LEADER, // field: epoch
    SUCCESSION_TIMEOUT,      // this or another host has announced its timeout; field: timeout_s
    SUCCESSION_CLEAN_STOP    // another host's report; field: epoch
};

struct succession_input {
    enum succession_input_type type;
    uint64_t epoch;
    int64_t until_ns;
    int timeout_s;
};

// `is_active`: a resource of this host may be active. Returns the epoch of the leader to which a
// clean stop must be reported now, or 0.
uint64_t succession_step(struct succession *state, struct succession_input input, bool is_active,
                         int64_t now_ns);

// Whether this host must not start a resource yet. False in a group without a watchdog.
bool succession_must_wait(const struct succession *state, int64_t now_ns);

#endif
