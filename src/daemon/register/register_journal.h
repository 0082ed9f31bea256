// SPDX-License-Identifier: MIT
// The events that the changes in a group's journal stand for.
#ifndef DAEMON_REGISTER_REGISTER_JOURNAL_H
#define DAEMON_REGISTER_REGISTER_JOURNAL_H

#include "daemon/agent/module.h"
#include "daemon/journal/journal.h"

// Returns a join or leave as JSON, from malloc(), or NULL if out of memory.
char *register_change_json(const struct agent_group *group, const struct journal_change *change,
                           bool with_id);

// Describes the state of a name that has an entry as an initial join or leave.
struct name_view;
void register_state_change(const struct name_view *view, struct journal_change *change);

#endif
