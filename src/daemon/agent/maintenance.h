// SPDX-License-Identifier: MIT
// Stores `actorctl disable` on disk, so that a node under maintenance stays disabled
// when its agent restarts. Without that directory nothing is stored.
#ifndef DAEMON_AGENT_MAINTENANCE_H
#define DAEMON_AGENT_MAINTENANCE_H

#include "stored_record.h"

// Returns the stored result of `actorctl disable` for the group, or PARTICIPATION_UNSET if there is
// none.
enum participation maintenance_load(const struct agent *agent, const char *group);

// Writes a marker file if `state` says that this node is disabled or taken out of the group, and
// otherwise removes the file. Returns 0, or an errno, which it has logged.
int maintenance_store(const struct agent *agent, const char *group, enum participation state);

// A thread flushes each change. Returns the outcome for the last change of any group.
enum stored_record_state maintenance_state(void);

#endif
