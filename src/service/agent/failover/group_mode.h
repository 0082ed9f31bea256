// SPDX-License-Identifier: MIT
// Whether a group's service is meant to run.
#ifndef SERVICE_AGENT_FAILOVER_GROUP_MODE_H
#define SERVICE_AGENT_FAILOVER_GROUP_MODE_H

#include "daemon/agent/module.h"
#include "service/rules/orders.h"

static inline enum mode_kind agent_group_mode(const struct agent_group *group)
{
    return group->orders != NULL ? group->orders->mode.kind : MODE_RUNNING;
}

#endif
