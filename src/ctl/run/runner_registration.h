// SPDX-License-Identifier: MIT
// Registers a runner (the actorctl process that runs a command) with its agent; see doc/api.md. The
// agent then keeps the leadership until the command has stopped, and hands it to another node if
// the command fails.
#ifndef CTL_RUN_RUNNER_REGISTRATION_H
#define CTL_RUN_RUNNER_REGISTRATION_H

#include "ctl/client/http_request.h"
#include "task.h"

#include <stdbool.h>
#include <stdint.h>

struct json_t;

// The state of this process's registration with the agent. If left zeroed, the process does not
// register.
struct runner_registration {
    char id[32];
    char query[352];    // query parameters for the event stream
    char group[65];     // group for which the agent confirmed the registration, or ""
    bool is_adding;     // "adding" was reported on this connection
    bool has_started;   // the agent has been told that the command started
    bool is_held_back;  // the agent orders a service not to start yet, or an address to stay
    bool is_paused;     // the operator has paused the service
    bool has_succeeded; // the command has exited with 0, which has not been reported yet
    bool owes_stop;     // the agent may be waiting for a report that the command has stopped
};

// Prepares this process's registration with the agent. `grace_ns` is the time that the command gets
// to stop; if negative, the default is used. With `is_once`, this process never causes the role
// to move to another node. With `is_address`, other runners start after it and stop before it. With
// `is_confined`, the agent may give up the role if all processes freeze.
void runner_registration_init(struct runner_registration *registration, int64_t grace_ns,
                              bool is_once, bool is_address, bool is_confined);

// Names the runner "COMMAND SUBJECT", or "COMMAND" if `subject` is NULL or too long.
void runner_registration_name(struct runner_registration *registration, const char *command,
                              const char *subject);

// Tells the agent why no runner registers for its group, or with NULL that there is no such cause.
// Waits up to a second for the response.
void runner_registration_obstacle(const struct agent *agent, const char *cause);

void runner_registration_event(struct runner_registration *registration,
                               const struct json_t *event);
void runner_registration_disconnect(struct runner_registration *registration);

// Tells the agent that the command has started or stopped, if that has changed. The start is
// reported only if `is_ready`. Waits up to a second for the response.
void runner_registration_update(struct runner_registration *registration, const struct agent *agent,
                                bool has_role, bool is_ready, bool is_running);
// Tells the agent that the command has stopped because the lease was running out. The lease may
// have been renewed since. Waits up to a second for the response.
void runner_registration_lapse(struct runner_registration *registration, const struct agent *agent);
// Tells the agent why this process exits: "left", "finished" or "failed". Call only after the
// command has ended. Waits up to a second for the response.
void runner_registration_end(const struct runner_registration *registration,
                             const struct agent *agent, const char *outcome,
                             const struct task_failure *failure);

// Reports the state of the service's resources. Returns the response, which the caller owns, or
// NULL.
struct json_t *runner_registration_resources(const struct agent *agent,
                                             const struct json_t *resources);

#endif
