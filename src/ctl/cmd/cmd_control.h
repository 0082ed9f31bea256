// SPDX-License-Identifier: MIT
// Commands that change the state of a group.
#ifndef CTL_CMD_CMD_CONTROL_H
#define CTL_CMD_CMD_CONTROL_H

#include "rest.h"

enum status cmd_control(const struct agent *agent, const struct args *args);

#endif
