// SPDX-License-Identifier: MIT
// Taking and leaving the seats of an agent, whose events go to all sinks.
#ifndef DAEMON_SEATS_H
#define DAEMON_SEATS_H

#include "daemon/sinks/sink.h"

// Joins a group, unless the node is drained there.
enum status seats_take(struct agent *agent, const struct group_settings *settings,
                       struct faults *errors);

// Says that the node leaves a group; its last events are to come.
void seats_say_leaving(struct seat *seat);

// Leaves a group at once.
void seats_leave(struct seat *seat);

// Releases each retained lease whose work has stopped. Returns whether a lease is still retained.
bool seats_release_stopped(struct agent *agent);

// As struct agent has it.
bool seats_rest(struct seat *seat, bool rests);
bool seats_begin_anew(struct seat *seat, const char *backup, actor_answer_fn *on_over,
                      void *context); // as agent->begin_anew()

#endif
