// SPDX-License-Identifier: MIT
// API handlers for groups that use Raft (--strict): operations on replicated objects, locks and
// membership.
#ifndef DAEMON_API_STRICT_ROUTES_H
#define DAEMON_API_STRICT_ROUTES_H

#include "daemon/agent/module.h"
#include "daemon/http/server.h"

struct json_t;

// Returns the maximum number of connections that these handlers keep open. They refuse further
// clients, so that the rest of the API stays available.
unsigned strict_routes_clients_max(void);

// Each handler fills in `response`, either directly or with a stream that delivers the result
// later.
void strict_routes_status(struct agent_group *group, struct response *response);
// Calls an operation on a shared object. The body is {"object": "KIND/NAME", "operation": OP,
// "arguments": [...], "timeout": S, "read": "sure"|"lease"|"here"}.
void strict_routes_call(struct agent_group *group, const struct json_t *body,
                        struct response *response);
// Runs an administrative action. The body is {"do": ACTION, "node": NAME, ...}, with an action such
// as "create", "add", "remove", "promote" or "backup".
void strict_routes_change(struct agent_group *group, const struct json_t *body,
                          struct response *response);
// Streams the events of a lock while the client stays connected: `lock` repeatedly, then `unlock`.
// Query: ?name=NAME&ttl=S&wait=1&timeout=S
void strict_routes_lock(struct agent_group *group, const struct request *request,
                        struct response *response);

#endif
