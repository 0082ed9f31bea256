// SPDX-License-Identifier: MIT
// The role of a node in a group, as its agent has reported it. Reads no clock.
#ifndef CTL_ROLE_H
#define CTL_ROLE_H

#include <stdbool.h>
#include <stdint.h>

struct json_t;

enum role_kind { ROLE_STEADY, ROLE_TURN, ROLE_LOCK };

// All zero at first, except `kind` and a lock's `gap_ns`. Times are readings of CLOCK_BOOTTIME.
struct role {
    enum role_kind kind;
    char group[65];   // the first group that the agent has reported; "": none yet
    bool is_strict;   // the group is
    bool is_held;     // by this node
    int64_t until_ns; // the command must be dead by then; kept after the role has ended
    int64_t gap_ns;   // of the group
    int64_t span_ns;  // the furthest that an event's `until` has been ahead; 0: no event yet
    int64_t ends_ns;  // the planned end of a turn; `until_ns` may still be on its way there
    int64_t turn_ns;  // the furthest that an event's planned end has been ahead
    int64_t slot;     // the last turn that stood; 0: none did
    int64_t view;     // 0: the group is settling
    int64_t fence;    // the term of a strict group's leader, or the lock's token; 0: none
    int64_t epoch;    // of the steady role; 0: none
};

// Applies an event (doc/api.md) that has arrived at `now_ns`. A malformed event changes nothing.
void role_event(struct role *role, const struct json_t *event, int64_t now_ns);

// The connection to the agent has ended. If the agent has died, a successor may start after one gap
// (PROTOCOL.md L6), so `until_ns` moves to half a gap from now. A lock ends with its connection.
void role_disconnect(struct role *role, int64_t now_ns);

// The gap that scales the margins before `until_ns`. It is less than the group's gap where the role
// is granted for shorter periods: in a strict group, or with a short keepalive.
int64_t role_gap_ns(const struct role *role);

// Whether the agent's clock is this process's: the `mono` of an answer lies between the time of the
// request and now. Another time namespace, or a socket forwarded from another host, fails this.
bool role_shares_clock(const struct json_t *answer, int64_t asked_ns, int64_t now_ns);

#endif
