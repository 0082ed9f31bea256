// SPDX-License-Identifier: MIT
#include "shard_route.h"

#include "daemon/api/auth.h"
#include "daemon/api/event_stream.h"

#include "asyncactor/sharding.h"
#include "base/format/exact_json.h"
#include "base/os/clock.h"
#include "daemon/config/raw_values.h"
#include "daemon/http/stream.h"
#include "service/agent/failover/shard_holder.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { BACKLOG_MAX_BYTES = 2 << 20 }; // room for the start and the end of every shard

static void on_ended(void *agent, const struct stream *stream)
{
    shard_holder_disconnect(agent, stream);
}

static void greet(const struct agent_group *group, struct stream *stream)
{
    json_t *event = json_pack("{s:s, s:s, s:f, s:f}", "event", "registered", "group",
                              group->settings->name, "mono", (double)clock_boottime_ns() / 1e9,
                              "gap", (double)group->state.gap_ns / 1e9);
    char *text = exact_json_dumps(event, 0);
    stream_send_event(stream, text != NULL ? text : "{}");
    free(text);
    json_decref(event);
}

static void open_runner(struct agent_group *group, const char *id, struct response *response)
{
    struct shard_client client = {0};
    if (raw_values_lack_transport(group->agent->settings->raw_values)) {
        response_error(response, 409, "a runner" NEEDS_TRANSPORT);
    } else if (group->settings->is_strict) {
        response_error(response, 409,
                       "a strict group has no shards; use its locks, or another group");
    } else if (group->settings->shards != NULL) {
        response_error(response, 409,
                       "the agent's setting shards gives this group's shards to its hooks; remove "
                       "that setting to use a runner");
    } else if (!shard_holder_is_free(group)) {
        response_error(response, 503,
                       "another runner has this group's shards, or its commands are still "
                       "stopping; waiting");
    } else if ((client.connection = stream_new(on_ended, group->agent)) == NULL) {
        response_error(response, 503, "out of memory");
    } else {
        snprintf(client.id, sizeof client.id, "%s", id);
        response->type = "text/event-stream";
        response->stream = client.connection;
        stream_limit(response->stream, BACKLOG_MAX_BYTES);
        if (shard_holder_register(group, &client)) {
            greet(group, response->stream);
        } else {
            stream_end(response->stream);
        }
    }
}

static void set_layout(const struct agent_group *group, const json_t *layout,
                       struct response *response)
{
    const char *text = json_string_value(layout);
    int error =
        text != NULL || json_is_null(layout) ? actor_set_shards(group->actor, text) : ACTOR_EINVAL;
    if (error == ACTOR_EINVAL) {
        response_error(response, 400, "layout: %s", actor_shards_check(text, NULL));
    } else if (error == ACTOR_EUNSUPPORTED) {
        response_error(response, 409,
                       "this agent's transport cannot carry shards; use MQTT or UDP");
    } else if (error != ACTOR_OK) {
        response_error(response, 503, "cannot set the layout now: %s", actor_strerror(error));
    }
}

static void take_report(struct agent_group *group, const char *id, const struct request *request,
                        struct response *response)
{
    json_t *body = json_loadb(request->body, request->body_len, 0, NULL);
    const json_t *layout = json_object_get(body, "layout");
    if (!json_is_object(body)) {
        response_error(response, 400, "the body must be a JSON object");
    } else if (!shard_holder_has_runner(group, id)) {
        response_error(response, 410, "this runner is not registered");
    } else {
        if (layout != NULL) {
            set_layout(group, layout, response);
        }
        shard_holder_report(group, body);
    }
    json_decref(body);
}

void shard_route_serve(struct agent_group *group, const struct request *request,
                       struct response *response)
{
    const char *id = request_query(request, "runner");
    if (!auth_may_change(group->agent, request)) {
        response_error(response, 403, "registration over TCP needs --token-file");
    } else if (id == NULL || id[0] == '\0' || strlen(id) > SHARD_RUNNER_ID_MAX ||
               id[strspn(id, "0123456789abcdefghijklmnopqrstuvwxyz.-")] != '\0') {
        response_error(response, 400,
                       "runner must be 1 to 32 small letters, digits, dots or hyphens");
    } else if (group->drained) {
        response_error(response, 503, "this node has left the group: enable it first");
    } else if (strcmp(request->method, "GET") == 0) {
        open_runner(group, id, response);
    } else {
        take_report(group, id, request, response);
    }
}
