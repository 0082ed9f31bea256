// SPDX-License-Identifier: MIT
// Detects late timers (rule J4), which show that the process or its host was suspended.
#ifndef CORE_SUSPEND_H
#define CORE_SUSPEND_H

#include "core/base/engine_state.h"

void suspend_init(struct engine *e);

// Records when the engine's timer should fire next.
void suspend_arm(struct engine *e, int64_t at_ns);

// Checks whether the engine's timer is overdue. Call first in every step.
void suspend_detect(struct engine *e, struct effects *fx);

// Holds back scheduled messages until `until_ns` (rules J5, J6).
void suspend_defer_sends(struct engine *e, int64_t until_ns);

bool suspend_may_send(const struct engine *e);

#endif
