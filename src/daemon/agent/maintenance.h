// SPDX-License-Identifier: MIT
// Stores `actorctl disable` in $STATE_DIRECTORY, so that a node under maintenance stays disabled
// when its agent restarts. Without that directory nothing is stored.
#ifndef DAEMON_AGENT_MAINTENANCE_H
#define DAEMON_AGENT_MAINTENANCE_H

#include "module.h"

// Returns PARTICIPATION_UNSET unless the group was stored as disabled or drained.
enum participation maintenance_load(const struct agent *agent, const char *group);

// Writes a marker file if `state` is disabled or drained, and otherwise removes the file. Errors
// are logged.
void maintenance_store(const struct agent *agent, const char *group, enum participation state);

#endif
