// SPDX-License-Identifier: MIT
// Tells a slow stop or start from a failure. The verdict is `failed` in both cases, because the
// service is not up, but only a failure is an incident.
#ifndef SERVICE_AGENT_INCIDENTS_TRANSITION_H
#define SERVICE_AGENT_INCIDENTS_TRANSITION_H

#include "daemon/verdict/rules/verdict.h"
#include "tenure.h"

// Zero this whenever the service is not down.
struct transition {
    int64_t begun_ns, seen_ns; // when this leader first and last found its service in transition
};

// Whether a cause that counts is only the effect of a transition. If so, call again each second.
bool transition_explains(struct transition *transition, const struct tenures *tenures,
                         enum cause cause);

#endif
