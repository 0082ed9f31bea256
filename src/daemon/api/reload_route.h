// SPDX-License-Identifier: MIT
// /v1/reload: requests that wait for the result of a reload, and the stream of accepted reloads.
#ifndef DAEMON_RELOAD_ROUTE_H
#define DAEMON_RELOAD_ROUTE_H

#include "daemon/agent/module.h"
#include "daemon/http/server.h"
#include "event_stream.h"

// The readers of reloads that answer follow a group of this name, which no real group can have.
#define SERVE_ROUTE_GROUP "//"

struct reload_waiter; // list node; NULL is the empty list

// Requests a reload and adds the HTTP request to the list.
void reload_route_post(struct reload_waiter **waiters, struct agent *agent,
                       struct response *response);

// Sends the reload's result to the requests that arrived before the reload read the configuration
// file. Later requests wait for the next reload.
void reload_route_respond(struct reload_waiter **waiters, const struct reload_report *report);

// Responds with the result that a reload would have.
void reload_route_preview(struct agent *agent, struct response *response);

// Subscribes the client to the stream.
void reload_route_get(struct event_stream *events, bool may_change, const struct request *request,
                      struct response *response);

// Sends the event of an accepted reload.
void reload_route_announce(struct event_stream *events);

// Responds to all requests, because the agent stops or restarts.
void reload_route_cancel(struct reload_waiter **waiters);

#endif
