// SPDX-License-Identifier: MIT
// Tracks a group's turn holder and member count from this node's events. Reads no clock.
#ifndef DAEMON_WATCH_H
#define DAEMON_WATCH_H

#include "asyncactor/actor.h"

#define WATCH_NEVER INT64_MAX

// Times are readings of CLOCK_BOOTTIME.
struct watch {
    int64_t cycle_ns, gap_ns;
    bool holds;             // this node holds the turn
    int64_t holds_until_ns; // when the lease of that turn expires
    int64_t turn_ends_ns;   // the planned end of that turn
    char leader[65];        // the last other node that held the turn
    int64_t led_until_ns;   // the end of that node's turn; 0: ended or unknown
    bool has_lost_leader;   // that node has left, and no turn has begun since
    int others;             // the number of other members
    bool knows_group;       // the link has been up long enough to know the members
    int64_t vacant_ns;      // without a new turn by then, the group is vacant
};

// Records an event. `watch` is all zero at first.
void watch_event(struct watch *watch, const struct actor_event *event);

// Restarts the vacancy timeout from `now_ns`, for example after a stall of this process.
void watch_restart(struct watch *watch, int64_t now_ns);

// Call when `vacant_ns` is reached. The timeout stays off until the next turn or reconnect.
void watch_found_vacant(struct watch *watch);

// Whether the retained turn holder is this node or a departed node, and so must be cleared when
// this node leaves.
bool watch_ends_leader(const struct watch *watch, int64_t now_ns);

// Returns the other node that holds the turn, or NULL if the holder is unknown or is this node. A
// holder counts for about a cycle plus 1.5 gaps after its `ping`.
const char *watch_leader(const struct watch *watch, int64_t now_ns);

// Whether this node is known to be the only member.
bool watch_is_alone(const struct watch *watch);

#endif
