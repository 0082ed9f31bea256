// SPDX-License-Identifier: MIT
// The requests by which a runner registers with the agent and reports on its command (doc/api.md).
#ifndef DAEMON_REGISTRATION_H
#define DAEMON_REGISTRATION_H

#include "daemon/agent/module.h"
#include "daemon/http/server.h"

struct json_t;
struct stream;

// Registers the reader of an event stream as a runner if the request asks for that and is
// authorized. Returns true if the runner was registered. `group` may be NULL.
bool registration_open(struct agent_group *group, const struct request *request,
                       struct stream *stream);

// A control_fn for {"id": ID, "state": WORD}.
void registration_report(struct agent_group *group, const struct json_t *body,
                         struct response *response);

#endif
