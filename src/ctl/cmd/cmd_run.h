// SPDX-License-Identifier: MIT
// The commands that follow or query a role. Each function returns the exit status.
#ifndef CTL_CMD_CMD_RUN_H
#define CTL_CMD_CMD_RUN_H

#include "ctl/client/http_request.h"
#include "ctl/commands.h"

int cmd_run(const struct agent *agent, const struct args *args);
int cmd_lock(const struct agent *agent, const struct args *args);
int cmd_is_leader(const struct agent *agent, const struct args *args);

#endif
