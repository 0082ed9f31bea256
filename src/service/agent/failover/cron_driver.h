// SPDX-License-Identifier: MIT
// Drives the rule for cron runs (service/rules/cron.h) in each group: collects its facts, and
// executes its effects.
#ifndef SERVICE_AGENT_FAILOVER_CRON_DRIVER_H
#define SERVICE_AGENT_FAILOVER_CRON_DRIVER_H

#include "daemon/agent/module.h"
#include "service/rules/runner_table.h"

// Call directly before runners_add(), which would otherwise let a cron run ask for the role at
// once.
void cron_driver_add(struct agent_group *group, const struct runner_entry *runner);

#endif
