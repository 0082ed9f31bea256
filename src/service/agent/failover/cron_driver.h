// SPDX-License-Identifier: MIT
// Drives the rule for cron runs (service/rules/cron.h): collects its facts, and executes its
// effects. All functions need a joined group.
#ifndef SERVICE_AGENT_FAILOVER_CRON_DRIVER_H
#define SERVICE_AGENT_FAILOVER_CRON_DRIVER_H

#include "daemon/agent/module.h"
#include "service/rules/cron.h"
#include "service/rules/runner_table.h"

// Call when a runner has registered, before it gets the `state` event.
void cron_driver_add(struct agent_group *group, struct cron *cron,
                     const struct runner_entry *runner);

// Returns when to call again, or CRON_NEVER. Only cron_driver_add() makes that time earlier.
int64_t cron_driver_review(struct agent_group *group, struct cron *cron);

void cron_driver_event(struct agent_group *group, struct cron *cron,
                       const struct actor_event *event);
void cron_driver_message(struct agent_group *group, struct cron *cron, const char *sender,
                         const void *payload, size_t len);

// Ends the waits, because this node leaves the group.
void cron_driver_leave(struct agent_group *group);

#endif
