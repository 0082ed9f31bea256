// SPDX-License-Identifier: MIT
// actorctl handover --steady: moves the steady role, and waits until it has moved.
#ifndef CTL_STEADY_HANDOVER_H
#define CTL_STEADY_HANDOVER_H

#include "rest.h"

enum status steady_handover(const struct agent *agent, const struct wishes *wishes);

#endif
