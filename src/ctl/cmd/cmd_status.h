// SPDX-License-Identifier: MIT
// The read-only commands that show status, members and events.
#ifndef CTL_CMD_CMD_STATUS_H
#define CTL_CMD_CMD_STATUS_H

#include "rest.h"

enum status cmd_status(const struct agent *agent, const struct args *args);
enum status cmd_members(const struct agent *agent, const struct args *args);

// Prints events until this process is terminated or the agent refuses the request.
enum status cmd_watch(const struct agent *agent, const struct args *args);

#endif
