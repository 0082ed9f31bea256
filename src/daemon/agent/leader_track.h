// SPDX-License-Identifier: MIT
// Follows the steady leader of a group through its events. Pure.
#ifndef DAEMON_AGENT_LEADER_TRACK_H
#define DAEMON_AGENT_LEADER_TRACK_H

#include "asyncactor/actor.h"

// All zero at first.
struct leader_track {
    char leader[65];   // "": none is known
    char previous[65]; // the leader before that; "": none
    char cause[48];    // why `previous` no longer leads
};

// Returns whether `leader` has changed.
bool leader_track_event(struct leader_track *track, const struct actor_event *event);

// The reason of a `leave` or `unsteady` event in words; an unknown one is returned as it is.
const char *leader_track_reason(const char *reason);

#endif
