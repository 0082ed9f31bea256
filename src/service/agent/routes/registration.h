// SPDX-License-Identifier: MIT
// The API requests by which a runner (`actorctl run`) registers with the agent and reports the
// state of its command (doc/api.md).
#ifndef SERVICE_AGENT_ROUTES_REGISTRATION_H
#define SERVICE_AGENT_ROUTES_REGISTRATION_H

#include "daemon/agent/module.h"
#include "daemon/http/server.h"

struct json_t;
struct stream;

// Registers the client of an event stream as a runner (`actorctl run`), if the request is
// authorized. Returns NULL, or the cause of the refusal. The stream stays open in either case.
const char *registration_open(struct agent_group *group, const struct request *request,
                              struct stream *stream);

// Handles the end of any event stream.
void registration_close(struct agent *agent, const struct stream *stream);

// Handles the request in which `actorctl run` reports the state of its command. The body is {"id":
// ID, "state": WORD}. Has the type control_fn.
void registration_report(struct agent_group *group, const struct json_t *body,
                         struct response *response);

// Handles the request that says why a runner cannot register on this host. Has the type control_fn.
void registration_obstacle(struct agent_group *group, const struct json_t *body,
                           struct response *response);

// Handles PUT /v1/groups/G/resources.
void registration_resources(struct agent_group *group, const struct json_t *body,
                            struct response *response);

#endif
