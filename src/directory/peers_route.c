// SPDX-License-Identifier: MIT
// The route of the peer directory (doc/api.md).
#include "base/os/clock.h"
#include "daemon/api/api.h"
#include "render.h"

static void get_peers(struct agent_group *group, const struct request *request,
                      struct response *response)
{
    (void)request;
    if (group->directory != NULL) {
        response->body = render_peers(group->directory, group->settings->name, clock_realtime_ms());
    } else {
        response_error(response, 409, "this node has left the group");
    }
}

static const struct api_route routes[] = {{"GET", "/v1/groups/*/peers", .query = get_peers}, {0}};
static const struct api_extension extension = {.routes = routes};

const struct module peers_route_module = {.api = &extension};
