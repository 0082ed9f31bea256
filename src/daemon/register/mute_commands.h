// SPDX-License-Identifier: MIT
// Sets, ends and lists the mutes of a group that has a register.
#ifndef DAEMON_REGISTER_MUTE_COMMANDS_H
#define DAEMON_REGISTER_MUTE_COMMANDS_H

#include "daemon/agent/module.h"
#include "daemon/agent/stored_record.h"
#include "presence/mutes/mute_table.h"

// `for_ms` is 0 for a mute without an end. Returns false, and mutes none, if there is no room.
bool mutes_begin(struct agent_group *group, const char *const *names, size_t count, int64_t for_ms);

// Returns how many of the names were muted.
size_t mutes_end(struct agent_group *group, const char *const *names, size_t count);

// It may have names that this agent's register lacks.
const struct mute_table *mutes_of(const struct agent_group *group);

// Whether the effects of `mute`, `unmute` and `forget` are on disk. Poll this until they are.
enum stored_record_state register_commands_state(const struct agent_group *group);

#endif
