// SPDX-License-Identifier: MIT
// Tracks whether this node has a role (leadership or a lock), as reported by its agent, and decides
// when the supervisor process must start or stop the command. Reads no clock.
#ifndef CTL_ROLE_ROLE_H
#define CTL_ROLE_ROLE_H

#include "directive.h"

#include <stdbool.h>
#include <stdint.h>

struct json_t;

enum role_type { ROLE_STEADY, ROLE_TURN, ROLE_LOCK, ROLE_SHARD };

// The state of this node's leadership or lock. Zero-initialize, then set `kind` and, for a lock,
// `gap_ns`. Points in time are on CLOCK_BOOTTIME.
struct role {
    enum role_type kind;
    char group[65];    // the first group that the agent has reported; "": none yet
    bool is_strict;    // the group uses Raft
    bool is_held;      // this node currently has the leadership or lock
    bool is_retained;  // the leadership has ended, but the agent keeps the lease for the command
    bool is_lost;      // the leadership has ended in an outage, or another node leads already
    int64_t until_ns;  // the command must be dead by this time; kept after the role has ended
    int64_t gap_ns;    // the group's gap
    int64_t span_ns;   // longest remaining lease time seen in any event; 0: no event yet
    int64_t ends_ns;   // planned end of the turn; may be later than `until_ns`
    int64_t turn_ns;   // longest time until `ends_ns` seen in any event
    int64_t notice_ns; // how long before `until_ns` a renewal is overdue; 0: unknown
    int64_t slot;      // sequence number of the latest leader rotation; 0: none
    int64_t view;      // identifies the member list; 0 while membership is changing
    int64_t fence;     // fencing token: the Raft term or the lock's token; 0: none
    int64_t epoch;     // fencing token of the steady leader; 0: none
};

// Updates the role from one of the agent's events (doc/api.md), received at `now_ns`. A malformed
// event changes nothing.
void role_event(struct role *role, const struct json_t *event, int64_t now_ns);

// Handles the loss of the connection to the agent. If the agent has died, another node may take
// over after one gap (rule L6), so the command's deadline is cut to half a gap from now. A lock is
// lost immediately.
void role_disconnect(struct role *role, int64_t now_ns);

// Returns the duration that scales the safety margins before the lease's end. This is the group's
// gap, reduced if the agent grants only short leases, as with Raft or a short keepalive.
int64_t role_gap_ns(const struct role *role);

// Returns whether the agent and this process use the same clock: the agent's timestamp `mono` in
// the response must lie between the time of the request and now. The check fails for another time
// namespace, or for a socket forwarded from another host.
bool role_shares_clock(const struct json_t *response, int64_t requested_ns, int64_t now_ns);

struct role_control {
    int64_t grace_ns;         // time from SIGTERM to SIGKILL; negative: the default
    bool is_leaving;          // actorctl is exiting, so the command must stop
    bool is_restarting;       // the command must stop, and starts again once this is cleared
    bool is_running;          // the command or one of its descendants is alive
    bool is_ending;           // the command was ordered to stop
    struct deadline deadline; // the command's deadline, as last sent to the supervisor process
    int64_t epoch;            // the fencing token with which the command was started
};

// Whether the command is not running, and the lease is too short to start it. The runner then
// reports a stop although it may still have the role, so that the agent expects a new start.
bool role_control_has_lapsed(const struct role_control *control, const struct role *role,
                             int64_t now_ns);

// Returns the next directive (start, renew or stop), which the caller must send to the supervisor.
// Call repeatedly until it returns DIRECTIVE_NONE.
struct directive role_control_next(struct role_control *control, const struct role *role,
                                   int64_t now_ns);

// Records that the command and all its descendants have exited.
void role_control_ended(struct role_control *control);

#endif
