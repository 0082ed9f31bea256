// SPDX-License-Identifier: MIT
// actorctl handover --steady: moves the steady role, and waits until it has moved.
#ifndef CTL_CMD_CMD_HANDOVER_H
#define CTL_CMD_CMD_HANDOVER_H

#include "rest.h"

enum status cmd_handover_steady(const struct agent *agent, const struct args *args);

#endif
