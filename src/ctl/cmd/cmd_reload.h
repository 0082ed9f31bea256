// SPDX-License-Identifier: MIT
// actorctl reload: makes the agent read its configuration again, and reports the result.
#ifndef CTL_CMD_CMD_RELOAD_H
#define CTL_CMD_CMD_RELOAD_H

#include "rest.h"

enum status cmd_reload(const struct agent *agent, const struct args *args);

#endif
