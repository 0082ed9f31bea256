// SPDX-License-Identifier: MIT
// The seats of an agent, and whether it takes part in their groups: its user and its health have a
// say.
#ifndef DAEMON_SEAT_H
#define DAEMON_SEAT_H

#include "daemon/sinks/sink.h"

// The seat that is taken after this one (NULL: the first), or NULL.
struct seat *seat_next(struct agent *agent, const struct seat *seat);

// The same with those that rest, which have no actor.
struct seat *seat_next_of_all(struct agent *agent, const struct seat *seat);

// The seat of a group, which may rest; NULL: there is none.
struct seat *seat_of(struct agent *agent, const char *group);

// Holds the node back: it has neither the turn nor the steady role, and gives both up at once; or
// does so no longer. Before the group is joined too.
void seat_hold_back(struct seat *seat, enum held_back by, bool is_held);
bool seat_is_enabled(const struct seat *seat);

// What the operator has chosen, whatever the health checks say.
enum participation seat_participation(const struct seat *seat);

// From now on an orderly end of the steady role waits for the sinks' work to stop. Before the group
// is joined too.
void seat_retain_lease(struct seat *seat);
// Whether leaving the group now would let a successor start beside that work.
bool seat_must_stop_first(const struct seat *seat);

// Whether this node has the turn there, or is the steady leader.
bool seat_has_turn(const struct seat *seat);
bool seat_is_steady(const struct seat *seat);

#endif
