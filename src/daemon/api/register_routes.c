// SPDX-License-Identifier: MIT
#include "register_routes.h"

#include "base/format/exact_json.h"
#include "daemon/http/stream.h"
#include "name_list.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

enum { LIMIT_DEFAULT = 100 };

// Returns NULL, or what is wrong with the query.
static const char *parse_filter(const struct request *request, struct name_filter *filter)
{
    const char *state = request_query(request, "state"), *limit = request_query(request, "limit");
    filter->search = request_query(request, "search");
    filter->tag = request_query(request, "tag");
    filter->after = request_query(request, "after");
    filter->limit = LIMIT_DEFAULT;
    filter->wants_missing = state != NULL && strcmp(state, "missing") == 0;
    filter->wants_excused = state != NULL && strcmp(state, "muted") == 0;
    if (state != NULL && !filter->wants_missing && !filter->wants_excused) {
        int parsed = name_state_parse(state);
        if (parsed != NAME_ONLINE && parsed != NAME_ASLEEP && parsed != NAME_OFFLINE) {
            return "state must be online, asleep or offline, or else missing or muted";
        }
        filter->state = (enum name_state)parsed;
    }
    if (limit != NULL) {
        char *end;
        filter->limit = strtoul(limit, &end, 10);
        if (*end != '\0' || filter->limit < 1 || filter->limit > NAME_PAGE_MAX) {
            return "limit must be a number from 1 to 1000";
        }
    }
    return NULL;
}

static void list(const struct agent_group *group, struct name_filter filter,
                 const struct request *request, struct response *response)
{
    const char *error = parse_filter(request, &filter);
    if (error != NULL) {
        response_error(response, 400, "%s", error);
    } else if (group->drained) {
        response_error(response, 409, "this node has left the group: ask another agent");
    } else if (filter.is_station_list && !register_has_stations(group)) {
        response_error(response, 409,
                       "this node keeps no stations in the group %s: ask an agent that has "
                       "`stations = true`",
                       group->settings->name);
    } else {
        slices_respond(group->agent->slices, &name_list_ops, name_list_new(group, &filter),
                       response);
    }
    if (response->stream != NULL) {
        stream_withhold(response->stream);
    }
}

void register_routes_stations(struct agent_group *group, const struct request *request,
                              struct response *response)
{
    list(group, (struct name_filter){.is_station_list = true}, request, response);
}

void register_routes_names(struct agent_group *group, const struct request *request,
                           struct response *response)
{
    const struct name_filter filter = {.omits_stations = request_has_flag(request, "members"),
                                       .wants_muted = request_has_flag(request, "muted"),
                                       .counts_tags = request_has_flag(request, "tags")};
    list(group, filter, request, response);
}

void register_routes_watches(struct agent_group *group, const struct request *request,
                             struct response *response)
{
    json_t *watches = register_list_watches(group);
    (void)request;
    if (watches == NULL) {
        response_error(
            response, 409,
            "this node follows no devices in the group %s: ask an agent that has a `watch`",
            group->settings->name);
        return;
    }
    json_t *body = json_pack("{s:o}", "watches", watches);
    response->body = exact_json_dumps(body, 0);
    json_decref(body);
}

static void refuse_unknown(const struct agent_group *group, const char *name,
                           struct response *response)
{
    struct name_view view;
    if (register_look_up(group, name, &view) && view.reason != NULL &&
        strcmp(view.reason, "unseen") == 0) {
        response_error(response, 409,
                       "%s is expected: remove it from `expected` on all agents, and reload them",
                       name);
    } else {
        response_error(response, 404, "the register has no member or station named %s",
                       printable_text(name).text);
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
        refuse_unknown(group, name, response);
        break;
    case FORGET_NOT_OFFLINE:
        response_error(response, 409, "%s is not offline: stop it, and wait for its leave", name);
        break;
    case FORGET_DISCONNECTED:
        response_error(response, 503, "the link is down, so other agents would keep the name");
        break;
    }
}
