// SPDX-License-Identifier: MIT
// This host's part in the orders: what it reports of its service, and what it tells its runners.
#ifndef SERVICE_AGENT_OPERATE_LOCAL_SERVICE_H
#define SERVICE_AGENT_OPERATE_LOCAL_SERVICE_H

#include "daemon/agent/module.h"
#include "service/rules/orders.h"

// Returns the flags that describe the service, and a digest of its definition and files.
int64_t local_service_flags(const struct agent_group *group, int64_t *digest);

// Sends the events `pause` and `probe` to each runner that lacks them.
void local_service_instruct(const struct agent_group *group, const struct orders *orders);

// Has all runners stop their commands and start them again. Returns an error, or NULL.
const char *local_service_restart(const struct agent_group *group);

#endif
