// SPDX-License-Identifier: MIT
// The agent's groups (struct seat), and whether this node may lead in each. The operator, a health
// check or a pending departure can disable the node.
#ifndef DAEMON_SEAT_H
#define DAEMON_SEAT_H

#include "module.h"

// Returns the next group after `seat` (NULL: the first) that is not drained, or NULL.
struct seat *seat_next(struct agent *agent, const struct seat *seat);

// Like seat_next(), but includes drained groups, which have no actor.
struct seat *seat_next_of_all(struct agent *agent, const struct seat *seat);

// Finds a group by name, drained groups included. Returns NULL if there is none.
struct seat *seat_of(struct agent *agent, const char *group);

// Sets or clears one reason to disable the node. While any reason is set, the node gives up the
// turn and the steady role immediately and takes neither. May be called before the group is joined.
void seat_hold_back(struct seat *seat, enum held_back by, bool is_held);
bool seat_is_enabled(const struct seat *seat);

// Returns the operator's choice, regardless of health checks.
enum participation seat_participation(const struct seat *seat);

// Makes every later orderly end of the steady role wait until the modules' work has stopped. May be
// called before the group is joined.
void seat_retain_lease(struct seat *seat);
// Whether leaving the group now would let a successor start while that work still runs.
bool seat_must_stop_first(const struct seat *seat);

// Whether this node holds the turn, and whether this node is the steady leader.
bool seat_has_turn(const struct seat *seat);
bool seat_is_steady(const struct seat *seat);

#endif
