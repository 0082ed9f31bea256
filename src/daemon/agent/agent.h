// SPDX-License-Identifier: MIT
// The agent's groups (struct agent_group), and whether this node may lead in each. The operator, a
// health check or a pending departure can disable the node.
#ifndef DAEMON_AGENT_AGENT_H
#define DAEMON_AGENT_AGENT_H

#include "module.h"

// Returns the next group after `group` (NULL: the first) that is not drained, or NULL.
struct agent_group *agent_next_group(struct agent *agent, const struct agent_group *group);

// Like agent_next_group(), but includes drained groups, which have no actor.
struct agent_group *agent_next_group_or_drained(struct agent *agent,
                                                const struct agent_group *group);

// Finds a group by name, drained groups included. Returns NULL if there is none.
struct agent_group *agent_find_group(struct agent *agent, const char *group_name);

// Sets or clears one reason to disable the node. While any reason is set, the node gives up the
// turn and the steady role immediately and takes neither. May be called before the group is joined.
void agent_group_set_disabled(struct agent_group *group, enum disable_reason reason, bool is_set);
bool agent_group_is_enabled(const struct agent_group *group);

// Returns the operator's choice, regardless of health checks.
enum participation agent_group_participation(const struct agent_group *group);

// Makes every later orderly end of the steady role wait until the modules' work has stopped. May be
// called before the group is joined.
void agent_group_retain_lease(struct agent_group *group);
// Whether leaving the group now would let a successor start while that work still runs.
bool agent_group_must_stop_first(const struct agent_group *group);

// Whether this node holds the turn, and whether this node is the steady leader.
bool agent_group_has_turn(const struct agent_group *group);
bool agent_group_is_steady(const struct agent_group *group);

#endif
