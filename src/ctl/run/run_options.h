// SPDX-License-Identifier: MIT
// What the command lines of `actorctl run` and `actorctl lock` have in common.
#ifndef CTL_RUN_RUN_OPTIONS_H
#define CTL_RUN_RUN_OPTIONS_H

#include "ctl/client/find_socket.h"
#include "ctl/cmd/rest.h"

// The default timeout of `run --no-wait`, and of `lock` without --wait.
enum { RUN_RESPONSE_TIMEOUT_S = 10 };

static inline int64_t run_ns_of(double seconds)
{
    return (int64_t)(seconds * 1e9);
}

static inline bool run_require_local(const struct agent *agent)
{
    if (agent->endpoint[0] != '\0' && !agent_is_local(agent)) {
        fail(STATUS_USAGE,
             "this command needs an agent on this host, because it must share the agent's clock");
        return false;
    }
    return true;
}

#endif
