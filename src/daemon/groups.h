// SPDX-License-Identifier: MIT
// Joins and leaves the agent's groups, and passes their events to all modules.
#ifndef DAEMON_GROUPS_H
#define DAEMON_GROUPS_H

#include "daemon/agent/module.h"

// Joins a group. A group that the operator has drained (taken this node out of) only gets an entry
// in the agent's table.
enum status groups_join(struct agent *agent, const struct group_settings *settings,
                        struct diagnostics *errors);

// Puts the settings `away` and `leave-after` into this node's announcement (rules T1 and R3).
void groups_state_absences(const struct agent *agent);

// Tells the other members and the modules that this node is about to leave. The modules still
// receive the group's events until it has left.
void groups_announce_leave(struct agent_group *group);

// Leaves a group immediately.
void groups_leave(struct agent_group *group);

// A former leader keeps its lease until its services have stopped. Releases the lease in each group
// where they have, and returns whether any group is still waiting.
bool groups_release_stopped(struct agent *agent);

// The implementations of the callbacks `set_drained` and `reset_member` in struct agent.
bool groups_set_drained(struct agent_group *group, bool drained);
bool groups_reset_member(struct agent_group *group, const char *backup, actor_answer_fn *on_done,
                         void *context);

#endif
