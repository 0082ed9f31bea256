// SPDX-License-Identifier: MIT
// Tracks a group's turn holder (the node that holds the turn), its steady leader and its member
// count, from this node's events. groups.c updates the state before the modules receive the event.
// Reads no clock.
#ifndef DAEMON_AGENT_GROUP_STATE_H
#define DAEMON_AGENT_GROUP_STATE_H

#include "asyncactor/actor.h"

#define GROUP_STATE_NEVER INT64_MAX

struct steady_leader {
    char name[65];        // "": none is known
    char previous[65];    // the leader before `name`; "": none
    char cause[48];       // why `previous` no longer leads
    bool is_out_of_sight; // this node has lost its link, and `previous` may still lead
    bool has_changed;     // the last event has changed `name`
};

// What this node knows about a group's leaders and members. Times are readings of CLOCK_BOOTTIME.
struct group_state {
    int64_t cycle_ns, gap_ns;
    bool has_turn;           // this node is the turn holder (holds the turn)
    int64_t lease_until_ns;  // when this node's lease as turn holder expires
    int64_t turn_ends_ns;    // when this node plans to pass the turn on
    char leader[65];         // the last other node that was the turn holder
    int64_t leader_until_ns; // when `leader` stops leading; 0: it has stopped, or unknown
    bool has_lost_leader;    // `leader` has left the group, and no node has led since
    bool has_holder_left;    // the last event reported that the current turn holder left
    bool is_disconnected;    // this node has lost its connection to the group
    int others;              // the number of other members
    bool knows_members;      // this node has been connected long enough to know the members
    int64_t vacant_ns;       // when the group counts as leaderless, unless a new leader appears
    struct steady_leader steady;
};

// Records an event. Initially `vacant_ns` is GROUP_STATE_NEVER, and all other members are zero.
void group_state_event(struct group_state *state, const struct actor_event *event);

// Restarts the timeout after which the group counts as leaderless, for example after this process
// was stalled.
void group_state_restart_timeout(struct group_state *state, int64_t now_ns);

// Records that the group has no leader; call when `vacant_ns` is reached. Turns that timeout off
// until a leader appears or this node reconnects.
void group_state_mark_vacant(struct group_state *state);

// Whether this node must clear the retained MQTT topic of the current leader when it leaves. That
// is the case if the topic names this node, or a node that has left.
bool group_state_must_clear_leader(const struct group_state *state, int64_t now_ns);

// Returns the name of the turn holder, or NULL if that node is unknown or is this node. A node
// counts as the holder for about a cycle plus 1.5 gaps after the `ping` event that announced its
// turn.
const char *group_state_leader(const struct group_state *state, int64_t now_ns);

// Whether this node is known to be the only member.
bool group_state_is_alone(const struct group_state *state);

// Describes the reason of a `leave` or `unsteady` event. An unknown reason is returned unchanged.
const char *group_state_reason_text(const char *reason);

#endif
