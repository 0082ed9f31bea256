// SPDX-License-Identifier: MIT
// The response to a command that changes a group's register or mutes.
#ifndef DAEMON_API_STORED_RESPONSE_H
#define DAEMON_API_STORED_RESPONSE_H

#include "daemon/agent/module.h"
#include "daemon/http/server.h"

// Responds with the object `body`, which it takes, once the change is on disk. If the change is not
// stored, the list `warnings` of the body says so.
void stored_response_defer(struct agent_group *group, struct json_t *body,
                           struct response *response);

#endif
