// SPDX-License-Identifier: MIT
#include "register_routes.h"

#include "daemon/register/register_query.h"

#include <jansson.h>
#include <stdlib.h>

enum { LIMIT_DEFAULT = 100 };

// Returns NULL, or what is wrong with the query.
static const char *parse_filter(const struct request *request, struct station_filter *filter)
{
    const char *state = request_query(request, "state"), *limit = request_query(request, "limit");
    *filter = (struct station_filter){.search = request_query(request, "search"),
                                      .after = request_query(request, "after"),
                                      .limit = LIMIT_DEFAULT};
    if (state != NULL) {
        int parsed = name_state_parse(state);
        if (parsed != NAME_ONLINE && parsed != NAME_ASLEEP && parsed != NAME_OFFLINE) {
            return "state must be online, asleep or offline";
        }
        filter->state = (enum name_state)parsed;
    }
    if (limit != NULL) {
        char *end;
        filter->limit = strtoul(limit, &end, 10);
        if (*end != '\0' || filter->limit < 1 || filter->limit > STATION_PAGE_MAX) {
            return "limit must be a number from 1 to 1000";
        }
    }
    return NULL;
}

void register_routes_stations(struct agent_group *group, const struct request *request,
                              struct response *response)
{
    struct station_filter filter;
    const char *error = parse_filter(request, &filter);
    if (error != NULL) {
        response_error(response, 400, "%s", error);
    } else if (group->drained) {
        response_error(response, 409, "this node has left the group: ask another agent");
    } else if (!register_has_stations(group)) {
        response_error(response, 409,
                       "this node keeps no stations in the group %s: ask an agent that has "
                       "`stations = true`",
                       group->settings->name);
    } else {
        json_t *page = register_list_stations(group, &filter);
        response->body = json_dumps(page, 0);
        response->status = response->body != NULL ? 200 : 503;
        json_decref(page);
    }
}

void register_routes_forget(struct agent_group *group, const json_t *body,
                            struct response *response)
{
    const char *name = json_string_value(json_object_get(body, "name"));
    if (name == NULL) {
        response_error(response, 400, "the body must be {\"name\": NAME}");
        return;
    }
    switch (register_forget(group, name)) {
    case FORGET_DONE:
        break;
    case FORGET_UNKNOWN:
        response_error(response, 404, "the register has no member or station named %s",
                       printable_text(name).text);
        break;
    case FORGET_NOT_OFFLINE:
        response_error(response, 409, "%s is not offline: stop it, and wait for its leave", name);
        break;
    case FORGET_DISCONNECTED:
        response_error(response, 503, "the link is down, so other agents would keep the name");
        break;
    }
}
