// SPDX-License-Identifier: MIT
// How an agent gives up the steady role of one group. Pure, so the simulator runs it too.
#ifndef DAEMON_RULES_DEPARTURE_H
#define DAEMON_RULES_DEPARTURE_H

#include <stdbool.h>

// Begins as all zero. Only departure_step() writes it.
struct departure {
    bool retains_lease;  // the node has work, so its lease outlasts its role (rule L7)
    bool has_had_runner; // one has registered since the group was joined
    bool is_steady;      // this node is the steady leader, according to the last event
    bool is_stopping;    // the role has ended, but the lease is not released yet
    bool is_departing;   // the agent is shutting down, and waits for a successor to confirm
    bool wants_drain;    // the operator's request to leave the group waits for the work to stop
};

enum departure_input {
    DEPARTURE_RUNNER,   // a runner has registered
    DEPARTURE_HOOKS,    // the settings have a hook for the end of the role
    DEPARTURE_NO_HOOKS, // they have none
    DEPARTURE_STEADY,   // the role has begun
    DEPARTURE_UNSTEADY, // the role has ended
    DEPARTURE_RETAINED, // the lease outlasts the role
    DEPARTURE_RELEASED, // that lease has been released, or has expired
    DEPARTURE_WAKE,     // the driver has woken. It then repeats its request, one of the next three.
    DEPARTURE_SHUTDOWN, // the agent is to exit
    DEPARTURE_RELOAD,   // new settings need the group to be left
    DEPARTURE_DRAIN,    // the operator takes the node out of the group
    DEPARTURE_STAY,     // the operator withdraws that request
};

struct departure_facts {
    bool work_runs;           // at a wake: a command, resource or hook has yet to stop
    bool holds_shards;        // at a request: work on a shard runs, or has yet to stop
    bool awaits_successor;    // at a shutdown: a successor may still confirm (rule L10)
    bool any_must_stop_first; // at a shutdown: departure_must_stop_first() in any of the groups
    bool is_strict;
};

struct departure_effects {
    bool disables; // the node, which ends its role and tells the work to stop
    bool releases; // the lease, which lets the next leader start the work
    bool leaves;   // the group
    bool wakes_now, wakes_soon;
};

struct departure_effects departure_step(struct departure *state, enum departure_input input,
                                        struct departure_facts facts);
bool departure_must_stop_first(const struct departure *state, bool holds_shards);

#endif
