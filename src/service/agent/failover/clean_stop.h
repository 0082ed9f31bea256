// SPDX-License-Identifier: MIT
// Drives service/rules/succession.h, and exchanges the reports of a clean stop (rule L12).
#ifndef SERVICE_AGENT_FAILOVER_CLEAN_STOP_H
#define SERVICE_AGENT_FAILOVER_CLEAN_STOP_H

#include "daemon/agent/module.h"
#include "service/rules/service_state.h"

#define CLEAN_STOP_PREFIX "stopped=" // followed by the successor's epoch

void clean_stop_step(const struct agent_group *group, struct service_state *service,
                     struct succession_input input);
void clean_stop_event(const struct agent_group *group, struct service_state *service,
                      const struct actor_event *event);

#endif
