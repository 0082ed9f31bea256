// SPDX-License-Identifier: MIT
// The role of a node in a group, as reported by its agent, and the orders for the supervisor that
// follow from the role. Reads no clock.
#ifndef CTL_ROLE_H
#define CTL_ROLE_H

#include "supervisor.h"

#include <stdbool.h>
#include <stdint.h>

struct json_t;

enum role_type { ROLE_STEADY, ROLE_TURN, ROLE_LOCK };

// Zero-initialize, then set `kind` and, for a lock, `gap_ns`. Times are on CLOCK_BOOTTIME.
struct role {
    enum role_type kind;
    char group[65];   // the first group that the agent has reported; "": none yet
    bool is_strict;   // the group uses Raft
    bool is_held;     // this node has the role
    int64_t until_ns; // the command must be dead by this time; kept after the role has ended
    int64_t gap_ns;   // the group's gap
    int64_t span_ns;  // the longest time from an event's arrival to its `until`; 0: no event yet
    int64_t ends_ns;  // the planned end of a turn; may be later than `until_ns`
    int64_t turn_ns;  // the longest time from an event's arrival to its planned end
    int64_t slot;     // the number of the last confirmed turn; 0: none
    int64_t view;     // 0: the group is settling
    int64_t fence;    // the term of a strict group's leader, or the lock's token; 0: none
    int64_t epoch;    // the steady leader's epoch; 0: none
};

// Applies an event (doc/api.md) that has arrived at `now_ns`. A malformed event changes nothing.
void role_event(struct role *role, const struct json_t *event, int64_t now_ns);

// Handles the loss of the connection to the agent. If the agent has died, a successor may start
// after one gap (PROTOCOL.md L6), so `until_ns` is limited to half a gap from now. A lock ends with
// its connection.
void role_disconnect(struct role *role, int64_t now_ns);

// Returns the gap that scales the margins before `until_ns`. The result is less than the group's
// gap if the role is granted for shorter periods: in a strict group, or with a short keepalive.
int64_t role_gap_ns(const struct role *role);

// Whether the agent and this process share a clock: `mono` in the response must lie between the
// time of the request and now. The check fails for another time namespace, or for a socket
// forwarded from another host.
bool role_shares_clock(const struct json_t *response, int64_t requested_ns, int64_t now_ns);

struct role_control {
    int64_t grace_ns;         // negative: use the group's gap
    bool is_leaving;          // the runner is exiting
    bool is_running;          // the command or one of its descendants is alive
    bool is_ending;           // the command was ordered to stop
    struct deadline deadline; // the deadline last sent to the supervisor
    int64_t epoch;            // the epoch with which the command was started
};

// Returns the next order, which the caller must send. Call repeatedly until ORDER_NONE.
struct order role_control_next(struct role_control *control, const struct role *role,
                               int64_t now_ns);

// Records that the command and all its descendants have exited.
void role_control_ended(struct role_control *control);

#endif
