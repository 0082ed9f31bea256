// SPDX-License-Identifier: MIT
// The routes of a group's register: the list of stations, and `actorctl forget`.
#ifndef DAEMON_API_REGISTER_ROUTES_H
#define DAEMON_API_REGISTER_ROUTES_H

#include "daemon/agent/module.h"
#include "daemon/http/server.h"

void register_routes_stations(struct agent_group *group, const struct request *request,
                              struct response *response);

void register_routes_forget(struct agent_group *group, const struct json_t *body,
                            struct response *response);

#endif
