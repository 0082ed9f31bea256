// SPDX-License-Identifier: MIT
// The route of `actorctl run --shards`: GET registers the runner and streams its events, and PUT
// takes its reports (doc/protocol/failover.md).
#ifndef SERVICE_AGENT_ROUTES_SHARD_ROUTE_H
#define SERVICE_AGENT_ROUTES_SHARD_ROUTE_H

#include "daemon/agent/module.h"
#include "daemon/http/server.h"

void shard_route_serve(struct agent_group *group, const struct request *request,
                       struct response *response);

#endif
