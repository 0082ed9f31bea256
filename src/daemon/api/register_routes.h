// SPDX-License-Identifier: MIT
// The routes of a group's register: the lists of names, and `actorctl forget`.
#ifndef DAEMON_API_REGISTER_ROUTES_H
#define DAEMON_API_REGISTER_ROUTES_H

#include "api.h"

void register_routes_stations(struct agent_group *group, const struct request *request,
                              struct response *response);

void register_routes_names(struct agent_group *group, const struct request *request,
                           struct response *response);

void register_routes_watches(struct agent_group *group, const struct request *request,
                             struct response *response);

void register_routes_forget(struct agent_group *group, const struct json_t *body,
                            struct response *response);

#endif
