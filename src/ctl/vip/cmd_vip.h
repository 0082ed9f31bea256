// SPDX-License-Identifier: MIT
// `actorctl vip`: a floating IP address that follows the steady leader.
#ifndef CTL_CMD_VIP_H
#define CTL_CMD_VIP_H

#include "ctl/client/http_request.h"
#include "ctl/commands.h"

// Returns the exit status.
int cmd_vip(const struct agent *agent, const struct args *args);

#endif
