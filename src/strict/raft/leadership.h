// SPDX-License-Identifier: MIT
// The application's role on top of Raft's lease: when the application is told that it leads, when
// it must stop its work, and when the leadership is transferred (rules L7, Q25 and Q26). Pure, like
// Raft.
#ifndef RAFT_LEADERSHIP_H
#define RAFT_LEADERSHIP_H

#include "raft.h"

// Zero-initialize, then set `election_ns`.
struct leadership {
    int64_t election_ns;
    bool is_held;         // the application was told that it leads
    bool is_disabled;     // the application has disabled this node, so it must give up any lease
    bool is_kept;         // all members are disabled, so a transfer would be useless
    bool is_handing_over; // a hand-over to `successor` was requested
    uint64_t successor;   // id of the member to hand over to; 0: the most up-to-date voter
    int64_t asked_ns;     // when the hand-over was requested
    bool is_retained;     // the last value of RAFT_IN_RETAIN
    bool is_stopping;     // the application was told to stop, and the transfer waits for that
    bool is_released;     // the application has stopped its work
    int64_t idle_ns;      // since when this disabled leader has looked for a successor, or 0
    uint64_t idle_index;  // the commit index at that time
    int64_t next_pass_ns; // the earliest time at which it looks again
};

enum leadership_input_type {
    LEADERSHIP_POLL,        // due after Raft has stepped, and after each request below
    LEADERSHIP_LEASE,       // Raft has acquired or renewed its lease; field: until_ns
    LEADERSHIP_END,         // the lease has ended, or the member stops
    LEADERSHIP_TRANSFERRED, // the transfer in the previous effects was passed to Raft
    // Requests of the application.
    LEADERSHIP_HAND_OVER, // field: id, the successor or 0
    LEADERSHIP_ENABLE,
    LEADERSHIP_DISABLE,
    LEADERSHIP_RELEASE, // the work has stopped
};

struct leadership_input {
    enum leadership_input_type type;
    int64_t now_ns;
    bool retains_lease; // the application finishes its work before a hand-over (rule L7)
    int64_t until_ns;
    uint64_t id;
};

// To be executed in the order of the fields.
struct leadership_effects {
    bool changes_retention; // pass RAFT_IN_RETAIN with `is_retained`, then poll again
    bool is_retained;
    bool is_refused;   // the requested successor does not acknowledge heartbeats
    bool is_cancelled; // the requested successor has not confirmed in time
    bool begins;       // the role in `held_ns` is new
    int64_t held_ns;   // the application leads until then; 0: no news
    bool ends;         // the application no longer leads
    bool reports_stopping;
    int64_t stopping_ns; // the work may go on until then; 0: the lease is released
    bool transfers;      // pass RAFT_IN_TRANSFER with `successor`, then LEADERSHIP_TRANSFERRED
    uint64_t successor;
};

// Handles one input and overwrites `effects`.
void leadership_step(struct leadership *role, const struct raft *raft,
                     const struct leadership_input *input, struct leadership_effects *effects);

// Returns until when the application leads, or 0.
int64_t leadership_until_ns(const struct leadership *role, const struct raft *raft);

#endif
