// SPDX-License-Identifier: MIT
// /v1/reload/services: collects from each `actorctl serve` what a reload has done, or would do.
#ifndef SERVICE_AGENT_ROUTES_SERVE_ROUTE_H
#define SERVICE_AGENT_ROUTES_SERVE_ROUTE_H

#include "daemon/api/event_stream.h"
#include "daemon/http/server.h"

#include <stdint.h>

// Zero-initialize before use.
struct serve_route {
    struct serve_question *questions;
    int64_t last_id;
};

// Asks all readers, and responds when they have answered. The client must set a timeout.
void serve_route_ask(struct serve_route *route, struct event_stream *events,
                     const struct request *request, struct response *response);

void serve_route_answer(const struct serve_route *route, const struct request *request,
                        struct response *response);

#endif
