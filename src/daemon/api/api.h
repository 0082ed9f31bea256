// SPDX-License-Identifier: MIT
// What a module contributes to the local HTTP API.
#ifndef DAEMON_API_API_H
#define DAEMON_API_API_H

#include "daemon/agent/module.h"
#include "daemon/config/parts.h"
#include "daemon/http/server.h"

#include <stdio.h>

// Applies the request's body. Unless it fills `response`, the client gets the group's state.
typedef void control_fn(struct agent_group *group, const struct json_t *body,
                        struct response *response);
typedef void query_fn(struct agent_group *group, const struct request *request,
                      struct response *response);

// A route has one of the three handlers. The group is named by the * of the path, or else by the
// parameter `group`.
struct api_route {
    const char *method, *path;
    route_handler_fn *serve; // its context is the module's state
    query_fn *query;
    control_fn *control;
    bool accepts_drained; // `control` accepts a group that this node has left
    bool accepts_nul; // the body is application data, and has no name that is used as a C string
    enum part part;   // without a handler: the part whose module provides the route
};

// Every member may be NULL.
struct api_extension {
    const struct api_route *routes; // each is reserved in api.c; ends with a NULL method
    // Returns how many connections the routes can keep open, in addition to the API's own.
    unsigned (*clients_max)(void);
    // Sets fields in the state of a group, which may be drained.
    void (*describe)(const struct agent_group *group, struct json_t *state);
    void (*print_metrics)(FILE *out, struct agent *agent);
    // Registers the client of an event stream as a runner. Returns NULL, or why it is refused.
    const char *(*add_runner)(struct agent_group *group, const struct request *request,
                              struct stream *stream);
    void (*stream_ended)(struct agent *agent, const struct stream *stream);
};

// Visits the entry of each module whose extension has that member.
#define FOR_EXTENSIONS(entry, agent, member)                                             \
    for (const struct module_entry *(entry) = (agent)->modules; (entry)->module != NULL; \
         (entry)++)                                                                      \
        if ((entry)->module->api != NULL && (entry)->module->api->member != NULL)

struct event_stream *api_events(const struct agent *agent);

// Responds with `json`, and takes it.
void api_send_json(struct response *response, struct json_t *json);

#endif
