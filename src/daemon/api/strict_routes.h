// SPDX-License-Identifier: MIT
// API handlers for strict groups: operations on shared objects, locks and membership.
#ifndef DAEMON_SHARED_H
#define DAEMON_SHARED_H

#include "daemon/agent/module.h"
#include "daemon/http/server.h"

struct json_t;

// Each handler fills in `answer`, either directly or with a stream that delivers the result later.
void shared_status(struct seat *seat, struct answer *answer);
// {"object": "KIND/NAME", "operation": OP, "arguments": [...], "timeout": S, "read":
// "sure"|"lease"|"here"}
void shared_call(struct seat *seat, const struct json_t *body, struct answer *answer);
// {"do": "create"|"solo"|"snapshot"|"backup"|"add"|"remove"|"promote"|"demote"|"leave", "node":
// NAME, ...}
void shared_change(struct seat *seat, const struct json_t *body, struct answer *answer);
// Streams the events of a lock while the client stays connected: `lock` repeatedly, then `unlock`.
// Query: ?name=NAME&ttl=S&wait=1
void shared_lock(struct seat *seat, const struct request *request, struct answer *answer);

#endif
