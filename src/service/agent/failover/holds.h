// SPDX-License-Identifier: MIT
// Makes runners and hooks wait for each other (address_order.h), through `hold` events
// (doc/api.md).
#ifndef SERVICE_AGENT_FAILOVER_HOLDS_H
#define SERVICE_AGENT_FAILOVER_HOLDS_H

#include "daemon/agent/module.h"

// Call when a runner of the group has registered or reported.
void holds_review(struct agent_group *group);

#endif
