// SPDX-License-Identifier: MIT
// `actorctl unit`: a systemd unit that follows the steady leader.
#ifndef CTL_CMD_UNIT_H
#define CTL_CMD_UNIT_H

#include "ctl/client/http_request.h"
#include "ctl/commands.h"

// Returns the exit status.
int cmd_unit(const struct agent *agent, const struct args *args);

#endif
