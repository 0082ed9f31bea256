// SPDX-License-Identifier: MIT
// Joins and leaves the agent's groups, and passes their events to all modules.
#ifndef DAEMON_GROUPS_H
#define DAEMON_GROUPS_H

#include "daemon/agent/module.h"

// Joins a group, unless the node is drained there.
enum status groups_join(struct agent *agent, const struct group_settings *settings,
                        struct diagnostics *errors);

// Announces the departure to the group and the modules. The group's last events follow.
void groups_announce_leave(struct agent_group *group);

// Leaves a group immediately.
void groups_leave(struct agent_group *group);

// Releases each retained lease whose work has stopped. Returns whether a lease is still retained.
bool groups_release_stopped(struct agent *agent);

// Implement `set_drained` and `reset_member` of struct agent.
bool groups_set_drained(struct agent_group *group, bool drained);
bool groups_reset_member(struct agent_group *group, const char *backup, actor_answer_fn *on_done,
                         void *context);

#endif
