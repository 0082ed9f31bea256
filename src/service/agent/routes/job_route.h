// SPDX-License-Identifier: MIT
// The route on which `actorctl run --no-wait` reports its run.
#ifndef SERVICE_AGENT_ROUTES_JOB_ROUTE_H
#define SERVICE_AGENT_ROUTES_JOB_ROUTE_H

#include "daemon/api/api.h"

#include <jansson.h>

void job_route_put(struct agent_group *group, const json_t *body, struct response *response);

#endif
