// SPDX-License-Identifier: MIT
// Keeps the verdict of each group current, logs its changes and passes them to the other modules.
#ifndef DAEMON_VERDICT_MONITOR_H
#define DAEMON_VERDICT_MONITOR_H

#include "daemon/agent/module.h"
#include "daemon/verdict/rules/verdict.h"

// These functions also accept a drained group.
enum level monitor_level(const struct agent_group *group);
bool monitor_has_cause(const struct agent_group *group, enum cause cause);

// Whether a cause is about to count or to end.
bool monitor_is_changing(const struct agent_group *group);

// Returns the sentence of a cause that the group has.
const char *monitor_sentence(const struct agent_group *group, enum cause cause);

// Returns the sentence of the first cause, or else a description of the group.
const char *monitor_summary(const struct agent_group *group);

// Returns a new object with `state`, `summary` and `causes`.
struct json_t *monitor_verdict_json(const struct agent_group *group);

// Returns the host on which the service is known to be up at this moment, or NULL.
const char *monitor_service_host(const struct agent_group *group);

// Adds `verdict`, `service` and `hosts` to the group's state in the API.
void monitor_describe(const struct agent_group *group, struct json_t *state);

#endif
