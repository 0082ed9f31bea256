// SPDX-License-Identifier: MIT
// The requested hand-over of a steady role on which a service may depend.
#ifndef SERVICE_AGENT_OPERATE_PLANNED_MOVE_H
#define SERVICE_AGENT_OPERATE_PLANNED_MOVE_H

#include "daemon/agent/actions.h"
#include "service/rules/incident.h"

// Hands the role to `node`, or with "" to any candidate, unless that could stop a working service.
struct action_result planned_move(struct agent_group *group, const char *node,
                                  const struct role_end *why);

// The same for a request of the API.
struct action_result planned_move_on_request(struct agent_group *group, const char *node);

#endif
