// SPDX-License-Identifier: MIT
// Drives service/rules/succession.h, and exchanges the reports of a clean stop (rule L12).
#ifndef SERVICE_AGENT_FAILOVER_CLEAN_STOP_H
#define SERVICE_AGENT_FAILOVER_CLEAN_STOP_H

#include "daemon/agent/module.h"
#include "service/rules/service_state.h"

#define CLEAN_STOP_PREFIX "stopped="  // followed by the successor's epoch
#define UNMOUNTED_PREFIX "unmounted=" // followed by the sender's epoch

void clean_stop_step(const struct agent_group *group, struct service_state *service,
                     struct succession_input input);
void clean_stop_event(const struct agent_group *group, struct service_state *service,
                      const struct actor_event *event);

// Returns whether the message was a report.
bool clean_stop_message(const struct agent_group *group, struct service_state *service,
                        const void *payload, size_t len);

#endif
