// SPDX-License-Identifier: MIT
// The requested hand-over of a steady role on which a service may depend.
#ifndef SERVICE_AGENT_OPERATE_PLANNED_MOVE_H
#define SERVICE_AGENT_OPERATE_PLANNED_MOVE_H

#include "daemon/agent/actions.h"

// Hands the role to `node`, or with "" to any candidate, unless that could stop a working service.
struct action_result planned_move(struct agent_group *group, const char *node);

#endif
