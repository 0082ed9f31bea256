// SPDX-License-Identifier: MIT
// Joins and leaves the agent's groups, and passes their events to all modules.
#ifndef DAEMON_SEATS_H
#define DAEMON_SEATS_H

#include "daemon/agent/module.h"

// Joins a group, unless the node is drained there.
enum status seats_take(struct agent *agent, const struct group_settings *settings,
                       struct faults *errors);

// Announces the departure to the group and the modules. The group's last events follow.
void seats_say_leaving(struct seat *seat);

// Leaves a group immediately.
void seats_leave(struct seat *seat);

// Releases each retained lease whose work has stopped. Returns whether a lease is still retained.
bool seats_release_stopped(struct agent *agent);

// Implement `rest` and `begin_anew` of struct agent.
bool seats_rest(struct seat *seat, bool rests);
bool seats_begin_anew(struct seat *seat, const char *backup, actor_answer_fn *on_over,
                      void *context);

#endif
