// SPDX-License-Identifier: MIT
// What other modules need of the hooks, to order them with the runners.
#ifndef DAEMON_HOOKS_HOOKS_H
#define DAEMON_HOOKS_HOOKS_H

#include "daemon/agent/module.h"

// Returns the longest time that the hooks for the `unsteady` event (loss of leadership) can take,
// including the wait for one other hook that is already running. Returns 0 if there are no such
// hooks.
int64_t hooks_stop_time_ns(const struct group_settings *settings);
// The same for any event.
int64_t hooks_time_ns(const struct group_settings *settings, enum actor_event_type type);

// Passes an event of the agent's own to the group's hooks.
void hooks_send(const struct agent_group *group, enum actor_event_type type, const char *json);

// Sets `marks[N]` for each shard N whose hooks for the `unshard` event are running or queued.
void hooks_mark_unshards(const struct agent_group *group, bool *marks);

// Whether hooks for the `unsteady` event are running or queued.
bool hooks_are_stopping(const struct agent_group *group);

// While `is_delayed` is set, no program for the `steady` event starts.
void hooks_delay_start(const struct agent_group *group, bool is_delayed);

#endif
