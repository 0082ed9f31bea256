// SPDX-License-Identifier: MIT
// A runner's registration with its agent (doc/api.md). The agent keeps the role until the command
// has stopped, and hands the role over when the command fails.
#ifndef CTL_RUN_RUNNER_REGISTRATION_H
#define CTL_RUN_RUNNER_REGISTRATION_H

#include "ctl/client/http_request.h"

#include <stdbool.h>
#include <stdint.h>

struct json_t;

// All zero: the runner does not register.
struct runner_registration {
    char id[32];
    char query[96];   // query parameters for the event stream
    char group[65];   // "": the current stream has not confirmed the registration
    bool has_started; // the agent has acknowledged the report "started"
    bool owes_stop;   // the agent may be waiting for the command to stop
};

// A negative `grace_ns` means one gap. A runner with `is_once` never causes a hand-over.
void runner_registration_init(struct runner_registration *registration, int64_t grace_ns,
                              bool is_once);

void runner_registration_event(struct runner_registration *registration,
                               const struct json_t *event);
void runner_registration_disconnect(struct runner_registration *registration);

// These two functions report a change of state, and wait up to a second for the response.
void runner_registration_update(struct runner_registration *registration, const struct agent *agent,
                                bool has_role, bool is_running);
// `outcome`: "left", "finished" or "failed". The command must be dead.
void runner_registration_end(const struct runner_registration *registration,
                             const struct agent *agent, const char *outcome);

#endif
