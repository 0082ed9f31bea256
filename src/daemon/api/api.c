// SPDX-License-Identifier: MIT
// The local HTTP API (doc/api.md): group status, the event stream and control requests.
#include "api.h"

#include "api_state.h"
#include "auth.h"
#include "control.h"
#include "event_stream.h"
#include "metrics.h"
#include "mute_routes.h"
#include "outages_route.h"
#include "page_route.h"
#include "presence_metrics.h"
#include "register_routes.h"
#include "reload_route.h"
#include "stored_response.h"

#include "base/format/exact_json.h"
#include "base/os/clock.h"
#include "base/util/hex.h"
#include "daemon/agent/agent.h"
#include "daemon/base/log.h"
#include "daemon/config/raw_values.h"
#include "daemon/http/http_endpoint.h"
#include "daemon/http/stream.h"
#include "daemon/job/job.h"
#include "daemon/register/register_query.h"
#include "listener_check.h"

#include <errno.h>
#include <jansson.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

// A reload holds the old listeners, the new ones and the default socket.
enum { LISTENERS_MAX = 2 * LISTEN_MAX + 1 };
enum { ROUTES_MAX = 64, CONNECTIONS_MAX = 64, BACKLOG_MAX_BYTES = 65536, PACKET_MAX_BYTES = 4096 };

struct listener {
    struct auth auth;
    struct site site;
    struct server *server; // NULL: unused entry
    char endpoint[256];
};

struct api {
    struct agent *agent;
    struct event_stream *events;
    struct event_stream *confirmed; // only the register's joins and leaves
    char *link_error; // cause of the outage; NULL: the link is up, or has not failed yet
    struct api_state states[GROUPS_MAX];
    struct metrics metrics[GROUPS_MAX];
    struct listener listeners[LISTENERS_MAX];
    const struct listener *default_listener; // the listener at the default endpoint, or NULL
    struct reload_waiter *reload_waiters;
    size_t route_count;
    struct route paths[ROUTES_MAX]; // for the server
    struct binding {
        const struct api_route *route;
        const struct module_entry *owner;
    } bindings[ROUTES_MAX];
};

// --- Queries -------------------------------------------------------------------------------------

struct event_stream *api_events(const struct agent *agent)
{
    return agent->api->events;
}

void api_send_json(struct response *response, json_t *json)
{
    response->body = exact_json_dumps(json, 0);
    json_decref(json);
}

// Returns the name of the group that a request selects, or NULL for none. A runner without -g sends
// `sole`, with the group that it has followed so far. That selects only among several groups.
static const char *requested_group(const struct api *api, const struct request *request)
{
    const char *name = request_query(request, "group");
    if (name == NULL && api->agent->settings->group_count > 1) {
        return request_query(request, "sole");
    }
    return name;
}

// Returns the named group, or the first group if `name` is NULL. Sets an error response and
// returns NULL if the agent has no such group.
static struct agent_group *find_group(struct api *api, const char *name, struct response *response)
{
    struct agent_group *group = name != NULL ? agent_find_group(api->agent, name)
                                             : agent_next_group_or_drained(api->agent, NULL);
    if (group != NULL) {
        return group;
    }
    if (name != NULL && name[0] == '\0') {
        response_error(response, 400, "choose one of this agent's groups with -g");
    } else if (name == NULL || settings_group(api->agent->settings, name) != NULL) {
        response_error(response, 503, "this agent is stopping, or has not joined the group yet");
    } else {
        response_error(response, 404, "this agent is not a member of the group %s", name);
    }
    return NULL;
}

static json_t *group_json(const struct api *api, const struct agent_group *group)
{
    json_t *json = api_state_json(&api->states[group->number], group);
    json_t *about = api->agent->about != NULL ? json_loads(api->agent->about, 0, NULL) : NULL;
    json_object_set_new(json, "about", about != NULL ? about : json_null());
    return json;
}

static void add_link(void *links, const struct actor_transport_state *state)
{
    json_t *heard = state->received_ns != 0 ? json_real((double)state->received_ns / 1e9) : NULL;
    json_array_append_new(links, json_pack("{s:s, s:b, s:s?, s:I, s:o?}", "url", state->url, "up",
                                           state->is_up, "reason", state->reason, "received",
                                           (json_int_t)state->received, "heard", heard));
}

// Lists the parts that this build lacks. Returns NULL if it has all.
static json_t *absent_parts(void)
{
    static const char *const names[] = {
        [PART_SERVICE] = "service", [PART_STRICT] = "strict", [PART_DIRECTORY] = "directory"};
    json_t *list = NULL;
    for (enum part part = PART_SERVICE; part <= PART_DIRECTORY; part++) {
        if (part_absence(part) != NULL) {
            list = list != NULL ? list : json_array();
            json_array_append_new(list, json_string(names[part]));
        }
    }
    return list;
}

// Returns the agent's status. A non-NULL `only` limits the list to that group.
static json_t *agent_json(const struct api *api, const struct agent_group *only)
{
    struct agent *agent = api->agent;
    json_t *groups = json_array();
    for (struct agent_group *group = agent_next_group_or_drained(agent, NULL); group != NULL;
         group = agent_next_group_or_drained(agent, group)) {
        if (only == NULL || only == group) {
            json_array_append_new(groups, group_json(api, group));
        }
    }
    json_t *links = json_array();
    actor_link_transports(agent->link, add_link, links);
    int64_t proven_ns = actor_link_proven(agent->link);
    return json_pack("{s:s, s:s, s:s, s:f, s:{s:s, s:b, s:s?, s:o}, s:o, s:o, s:o*}", "node",
                     actor_link_name(agent->link), "version", actor_version(), "time",
                     utc_text(clock_realtime_ms()).text, "mono", (double)clock_boottime_ns() / 1e9,
                     "link", "url", actor_link_url(agent->link), "up",
                     actor_link_is_up(agent->link), "reason", api->link_error, "proven",
                     proven_ns != 0 ? json_real((double)proven_ns / 1e9) : json_null(), "links",
                     links, "groups", groups, "without", absent_parts());
}

static void get_groups(void *context, const struct request *request, struct response *response)
{
    (void)request;
    api_send_json(response, agent_json(context, NULL));
}

static void get_group(struct agent_group *group, const struct request *request,
                      struct response *response)
{
    if (request_has_flag(request, "turn")) {
        agent_group_ask_for_turn(group);
    }
    api_send_json(response, group_json(group->agent->api, group));
}

static void add_reason(void *list, const struct actor_reason *reason)
{
    json_array_append_new(list,
                          json_pack("{s:s, s:f, s:s, s:b}", "time", utc_text(reason->time_ms).text,
                                    "mono", (double)reason->mono_ns / 1e9, "sentence",
                                    reason->sentence, "steady", reason->is_steady));
}

static void get_why(struct agent_group *group, const struct request *request,
                    struct response *response)
{
    (void)request;
    json_t *state = group_json(group->agent->api, group), *because = json_array();
    actor_why(group->actor, add_reason, because);
    api_send_json(response,
                  json_pack("{s:O, s:O, s:O, s:O, s:O, s:o}", "group",
                            json_object_get(state, "group"), "node", json_object_get(state, "node"),
                            "role", json_object_get(state, "role"), "leader",
                            json_object_get(state, "leader"), "steady",
                            json_object_get(state, "steady"), "because", because));
    json_decref(state);
}

static void get_receivers(struct agent_group *group, const struct request *request,
                          struct response *response)
{
    json_t *list = json_array();
    CALL_MODULES(group->agent, list_receivers, group, list);
    // A server's refusal may quote the webhook's secret URL or token.
    if (!auth_may_change(group->agent, request)) {
        for (size_t i = 0; i < json_array_size(list); i++) {
            json_object_del(json_array_get(list, i), "response");
        }
    }
    api_send_json(response, json_pack("{s:o}", "receivers", list));
}

static void write_text(void *file, const char *text, size_t len)
{
    fwrite(text, 1, len, file);
}

static void get_record(struct agent_group *group, const struct request *request,
                       struct response *response)
{
    (void)request;
    char *text = NULL;
    size_t len;
    FILE *file = open_memstream(&text, &len);
    if (file == NULL) {
        return;
    }
    int error = actor_record(group->actor, write_text, file);
    if (fclose(file) == 0 && error == ACTOR_OK) {
        response->type = "application/x-ndjson";
        response->body = text;
        return;
    }
    free(text);
    response_error(
        response, 503,
        "no record is available: the group has over 2,000 nodes, or the agent is out of memory");
}

// Returns NULL, or why the runner is refused.
static const char *add_runner(struct agent_group *group, const struct request *request,
                              struct stream *stream)
{
    const char *refusal = part_absence(PART_SERVICE);
    FOR_EXTENSIONS (entry, group->agent, add_runner) {
        refusal = entry->module->api->add_runner(group, request, stream);
    }
    return refusal;
}

static void on_stream_ended(void *context, const struct stream *stream)
{
    struct agent *agent = context;
    FOR_EXTENSIONS (entry, agent, stream_ended) {
        entry->module->api->stream_ended(agent, stream);
    }
}

static void get_events(void *context, const struct request *request, struct response *response)
{
    struct api *api = context;
    const char *name = requested_group(api, request);
    struct agent_group *group = name != NULL ? find_group(api, name, response) : NULL;
    bool has_missed = false;
    if (name != NULL && group == NULL) {
        return;
    }
    char ip[INET6_ADDRSTRLEN];
    request_client_ip(request, ip);
    const struct reader_options options = {.group = name,
                                           .is_on_tcp = ip[0] != '\0',
                                           .last_id = request_header(request, "Last-Event-ID"),
                                           .wants_past = request_query(request, "past") != NULL,
                                           .is_runner = request_query(request, "runner") != NULL &&
                                                        auth_may_change(api->agent, request)};
    bool is_confirmed = request_has_flag(request, "confirmed") && !options.is_runner;
    struct stream *stream =
        event_stream_subscribe(is_confirmed ? api->confirmed : api->events, &options, &has_missed);
    if (stream == NULL) {
        response_error(response, 503, "too many event stream readers (limit: %d)",
                       options.is_runner ? EVENT_STREAM_RUNNERS_MAX : EVENT_STREAM_READERS_MAX);
        return;
    }
    struct agent_group *followed =
        group != NULL ? group : agent_next_group_or_drained(api->agent, NULL);
    if (followed != NULL && request_has_flag(request, "turn")) {
        agent_group_ask_for_turn(followed);
    }
    bool is_runner = followed != NULL && request_query(request, "runner") != NULL;
    const char *refusal = is_runner ? add_runner(followed, request, stream) : NULL;
    if (has_missed) {
        json_t *state = agent_json(api, group);
        if (refusal != NULL) {
            json_object_set_new(state, "refused", json_string(refusal));
        } else if (is_runner) {
            json_object_set_new(state, "registered", json_string(followed->settings->name));
        }
        json_object_set_new(state, "event", json_string("state"));
        char *text = exact_json_dumps(state, 0);
        stream_send_event(stream, text != NULL ? text : "{}");
        free(text);
        json_decref(state);
    }
    stream_limit(stream, BACKLOG_MAX_BYTES);
    response->type = "text/event-stream";
    response->stream = stream;
}

static void get_reload(void *context, const struct request *request, struct response *response)
{
    const struct api *api = context;
    reload_route_get(api->events, auth_may_change(api->agent, request), request, response);
}

static void post_decode(void *context, const struct request *request, struct response *response)
{
    uint8_t packet[PACKET_MAX_BYTES];
    char text[ACTOR_EVENT_JSON_MAX];
    json_t *body = json_loadb(request->body, request->body_len, JSON_DECODE_ANY, NULL);
    const char *hex = json_string_value(body);
    size_t len = hex != NULL ? hex_decode(hex, packet, sizeof packet) : 0;
    (void)context;
    json_decref(body);
    if (len == 0 || len == SIZE_MAX ||
        actor_message_json(packet, len, text, sizeof text) != ACTOR_OK) {
        response_error(response, 400,
                       "the body must be an unencrypted message of up to 4096 bytes, as a string "
                       "of hexadecimal digits");
        return;
    }
    response->body = strdup(text);
}

// --- Health probes -------------------------------------------------------------------------------

static void get_live(void *context, const struct request *request, struct response *response)
{
    (void)context;
    (void)request;
    (void)response;
}

// Returns false, after setting an error response, if the group uses Raft and this node cannot serve
// requests for it yet.
static bool is_group_ready(const struct agent_group *group, struct response *response)
{
    json_t *strict = api_state_strict_json(group);
    const char *cause = json_string_value(json_object_get(strict, "waits_for"));
    bool is_ready = !group->settings->is_strict || (json_is_object(strict) && cause == NULL);
    if (!is_ready) {
        response_error(response, 503, "group %s: %s", group->settings->name,
                       cause != NULL ? cause : "the member is restarting");
    }
    json_decref(strict);
    return is_ready;
}

static void get_ready(void *context, const struct request *request, struct response *response)
{
    struct api *api = context;
    const char *name = request_query(request, "group");
    const struct agent_group *only = name != NULL ? find_group(api, name, response) : NULL;
    if (name != NULL && only == NULL) {
        return;
    }
    if (!actor_link_is_up(api->agent->link)) {
        response_error(response, 503, "the link is down: this agent is not connected to its group");
        return;
    }
    for (struct agent_group *group = agent_next_group(api->agent, NULL); group != NULL;
         group = agent_next_group(api->agent, group)) {
        if ((only == NULL || only == group) && !is_group_ready(group, response)) {
            return;
        }
    }
}

static void send_leader(struct response *response, bool is_me, const char *leader)
{
    response->status = is_me ? 200 : 503;
    api_send_json(response, json_pack("{s:s?}", "leader", leader));
}

static void get_leader(struct agent_group *group, const struct request *request,
                       struct response *response)
{
    (void)request;
    agent_group_ask_for_turn(group);
    send_leader(response, agent_group_has_turn(group), api_state_leader(group));
}

static void get_steady(struct agent_group *group, const struct request *request,
                       struct response *response)
{
    (void)request;
    send_leader(response, agent_group_is_steady(group), api_state_steady(group));
}

static void get_metrics(void *context, const struct request *request, struct response *response)
{
    const struct api *api = context;
    (void)request;
    response->type = METRICS_TYPE;
    response->body = metrics_text(api->agent, api->metrics);
    response->status = response->body != NULL ? 200 : 503;
}

static void get_presence_metrics(void *context, const struct request *request,
                                 struct response *response)
{
    const struct api *api = context;
    (void)request;
    slices_respond(api->agent->slices, &presence_metrics_ops, presence_metrics_new(api->agent),
                   response);
    if (response->stream != NULL) {
        response->type = METRICS_TYPE;
    }
}

// --- Control requests ----------------------------------------------------------------------------

static void control(const struct api_route *route, struct agent_group *group,
                    const struct request *request, struct response *response)
{
    json_error_t error;
    if (group->drained && !route->accepts_drained) {
        response_error(response, 409, "this node has left the group: enable it first");
        return;
    }
    json_t *body = json_loadb(request->body, request->body_len,
                              JSON_DECODE_ANY | (route->accepts_nul ? JSON_ALLOW_NUL : 0), &error);
    if (body == NULL) {
        response_error(response, 400, "the body must be JSON: %s", error.text);
        return;
    }
    route->control(group, body, response);
    json_decref(body);
    if (response->body == NULL && response->stream == NULL) {
        api_send_json(response, group_json(group->agent->api, group));
    }
}

static void post_forget(struct agent_group *group, const json_t *body, struct response *response)
{
    register_routes_forget(group, body, response);
    if (response->body == NULL) {
        stored_response_defer(group, group_json(group->agent->api, group), response);
    }
}

static void post_reload(void *context, const struct request *request, struct response *response)
{
    struct api *api = context;
    (void)request;
    reload_route_post(&api->reload_waiters, api->agent, response);
}

static void post_preview(void *context, const struct request *request, struct response *response)
{
    (void)request;
    reload_route_preview(((struct api *)context)->agent, response);
}

// --- Routes --------------------------------------------------------------------------------------

// The paths of optional parts are reserved here, so that a build without a part can name it.
static const struct api_route routes[] = {
    {"GET", "/", .serve = page_route_get},
    {"GET", "/v1/groups", .serve = get_groups},
    {"GET", "/v1/groups/*", .query = get_group},
    {"GET", "/v1/groups/*/peers", .part = PART_DIRECTORY},
    {"GET", "/v1/groups/*/names", .query = register_routes_names},
    {"GET", "/v1/groups/*/stations", .query = register_routes_stations},
    {"GET", "/v1/groups/*/outages", .query = outages_route_get},
    {"GET", "/v1/groups/*/outages/recent", .query = outages_route_get_recent},
    {"GET", "/v1/groups/*/watches", .query = register_routes_watches},
    {"POST", "/v1/groups/*/forget", .control = post_forget},
    {"GET", "/v1/groups/*/mutes", .query = mute_routes_list},
    {"POST", "/v1/groups/*/mute", .control = mute_routes_mute},
    {"POST", "/v1/groups/*/unmute", .control = mute_routes_unmute},
    {"GET", "/v1/groups/*/why", .query = get_why},
    {"GET", "/v1/groups/*/history", .part = PART_SERVICE},
    {"POST", "/v1/groups/*/notify", .control = control_notify},
    {"GET", "/v1/groups/*/notify", .query = get_receivers},
    {"GET", "/v1/groups/*/record", .query = get_record},
    {"PUT", "/v1/groups/*/value", .control = control_value, .accepts_nul = true},
    {"PUT", "/v1/groups/*/enabled", .control = control_enabled, .accepts_drained = true},
    {"PUT", "/v1/groups/*/away", .control = control_away},
    {"PUT", "/v1/groups/*/handover", .control = control_handover},
    {"PUT", "/v1/groups/*/steady", .control = control_steady},
    {"PUT", "/v1/groups/*/epoch", .control = control_epoch},
    {"PUT", "/v1/groups/*/solo", .control = control_solo},
    {"PUT", "/v1/groups/*/drained", .control = control_drained},
    {"PUT", "/v1/groups/*/parameters", .control = control_parameters},
    {"PUT", "/v1/groups/*/runner", .part = PART_SERVICE},
    {"PUT", "/v1/groups/*/job", .part = PART_SERVICE},
    {"PUT", "/v1/groups/*/obstacle", .part = PART_SERVICE},
    {"PUT", "/v1/groups/*/resources", .part = PART_SERVICE},
    {"POST", "/v1/groups/*/order", .part = PART_SERVICE},
    {"GET", "/v1/groups/*/order", .part = PART_SERVICE},
    {"POST", "/v1/groups/*/tell", .control = control_tell, .accepts_nul = true},
    {"GET", "/v1/groups/*/strict", .part = PART_STRICT},
    {"POST", "/v1/groups/*/strict", .part = PART_STRICT},
    {"POST", "/v1/groups/*/call", .part = PART_STRICT},
    {"GET", "/v1/groups/*/lock", .part = PART_STRICT},
    {"GET", "/v1/events", .serve = get_events},
    {"GET", "/v1/shard-runner", .part = PART_SERVICE},
    {"PUT", "/v1/shard-runner", .part = PART_SERVICE},
    {"POST", "/v1/decode", .serve = post_decode},
    {"GET", "/v1/reload", .serve = get_reload},
    {"POST", "/v1/reload", .serve = post_reload},
    {"POST", "/v1/reload/preview", .serve = post_preview},
    {"POST", "/v1/reload/services", .part = PART_SERVICE},
    {"PUT", "/v1/reload/services", .part = PART_SERVICE},
    {"GET", "/metrics", .serve = get_metrics},
    {"GET", "/metrics/presence", .serve = get_presence_metrics},
    {"GET", "/live", .serve = get_live},
    {"GET", "/ready", .serve = get_ready},
    {"GET", "/leader", .query = get_leader},
    {"GET", "/steady", .query = get_steady},
    {0},
};
_Static_assert(sizeof routes / sizeof *routes <= ROUTES_MAX, "ROUTES_MAX is too small");

static void dispatch(void *context, const struct request *request, struct response *response)
{
    struct api *api = context;
    const struct binding *binding = &api->bindings[request->route];
    const struct api_route *route = binding->route;
    if (part_absence(route->part) != NULL) {
        response_error(response, 501, "%s", part_absence(route->part));
        return;
    }
    if (route->serve != NULL) {
        route->serve(binding->owner != NULL ? binding->owner->self : api, request, response);
        return;
    }
    const char *name = request->part[0] != '\0' ? request->part : requested_group(api, request);
    struct agent_group *group = find_group(api, name, response);
    if (group == NULL) {
        return;
    }
    if (route->query != NULL) {
        route->query(group, request, response);
    } else {
        control(route, group, request, response);
    }
}

static struct binding bind_route(const struct agent *agent, const struct api_route *reserved)
{
    FOR_EXTENSIONS (entry, agent, routes) {
        for (const struct api_route *route = entry->module->api->routes; route->method != NULL;
             route++) {
            if (strcmp(route->method, reserved->method) == 0 &&
                strcmp(route->path, reserved->path) == 0) {
                return (struct binding){route, entry};
            }
        }
    }
    return (struct binding){reserved, NULL};
}

static void bind_routes(struct api *api)
{
    for (const struct api_route *route = routes; route->method != NULL; route++) {
        api->paths[api->route_count] = (struct route){route->method, route->path, dispatch};
        api->bindings[api->route_count++] = bind_route(api->agent, route);
    }
}

// --- Module callbacks ----------------------------------------------------------------------------

static void on_join(void *self, struct agent_group *group, bool *has_memory)
{
    struct api *api = self;
    *has_memory &= api_state_init(&api->states[group->number]);
}

static void update_link_error(struct api *api, const struct actor_event *event)
{
    free(api->link_error);
    api->link_error = event->type == ACTOR_EVENT_LINK_DOWN ? strdup(event->reason) : NULL;
}

// Whether the event only renews this node's leadership. Such events are not stored in the event
// history, because they are frequent and would push all others out.
static bool renews_lease(const struct api_state *state, const struct agent_group *group,
                         const struct actor_event *event)
{
    if (event->type == ACTOR_EVENT_STEADY) {
        return !group->state.steady.has_changed && event->epoch == state->own_epoch;
    }
    return event->type == ACTOR_EVENT_SHARDS ||
           (event->type == ACTOR_EVENT_RENEW && event->term != 0);
}

static void on_event(void *self, struct agent_group *group, const struct actor_event *event,
                     const char *json)
{
    struct api *api = self;
    if (event->type == ACTOR_EVENT_LINK_UP || event->type == ACTOR_EVENT_LINK_DOWN) {
        update_link_error(api, event);
    }
    bool is_renewal = renews_lease(&api->states[group->number], group, event);
    api_state_event(&api->states[group->number], event, json);
    metrics_event(&api->metrics[group->number], &group->state, event);
    if (is_renewal) {
        event_stream_publish_transient(api->events, event->group, json);
    } else if (!event_is_unconfirmed(event)) {
        if (event->shard != NULL) {
            event_stream_publish_in_burst(api->events, event->group, json);
        } else {
            event_stream_publish(api->events, event->group, json);
        }
    }
}

static void on_register_changed(void *self, struct agent_group *group,
                                const struct actor_event *event, const char *json, bool is_station)
{
    struct api *api = self;
    (void)is_station;
    metrics_change(&api->metrics[group->number], event);
    event_stream_publish(api->confirmed, event->group, json);
    event_stream_publish_in_burst(api->events, event->group, json);
}

static void on_message(void *self, struct agent_group *group, const char *sender,
                       const void *payload, size_t len)
{
    json_t *message = control_parse_message(payload, len);
    (void)self;
    if (message != NULL) {
        group->agent->publish(group,
                              json_pack("{s:s, s:s, s:s, s:o}", "event", "told", "group",
                                        group->settings->name, "member", sender, "data", message));
    }
}

static void publish(struct agent_group *group, json_t *event)
{
    json_object_update_new(event,
                           json_pack("{s:s, s:s, s:f}", "node", actor_link_name(group->agent->link),
                                     "time", utc_text(clock_realtime_ms()).text, "mono",
                                     (double)clock_boottime_ns() / 1e9));
    char *text = event != NULL ? exact_json_dumps(event, 0) : NULL;
    if (text != NULL) {
        event_stream_publish(group->agent->api->events, group->settings->name, text);
    }
    free(text);
    json_decref(event);
}

static void on_verdict(void *self, struct agent_group *group, const char *json)
{
    event_stream_publish(((const struct api *)self)->events, group->settings->name, json);
}

static void on_part(void *self, struct agent_group *group)
{
    struct api *api = self;
    api_state_free(&api->states[group->number]);
    api->metrics[group->number] = (struct metrics){0};
}

// --- Listeners and lifecycle ---------------------------------------------------------------------

static const struct listener *find_listener(const struct api *api, const char *endpoint)
{
    for (const struct listener *item = api->listeners; item < api->listeners + LISTENERS_MAX;
         item++) {
        if (item->server != NULL && strcmp(item->endpoint, endpoint) == 0) {
            return item;
        }
    }
    return NULL;
}

static struct listener *prepare_listener(struct api *api, const char *endpoint)
{
    struct listener *listener = api->listeners;
    while (listener->server != NULL) {
        listener++;
    }
    snprintf(listener->endpoint, sizeof listener->endpoint, "%s", endpoint);
    auth_init(&listener->auth, endpoint, api->agent);
    listener->site = (struct site){.routes = api->paths,
                                   .route_count = api->route_count,
                                   .admit = auth_admit,
                                   .admit_context = &listener->auth,
                                   .context = api,
                                   .connections_max = CONNECTIONS_MAX,
                                   .evicts_idle = true,
                                   .takes_large_headers = true};
    FOR_EXTENSIONS (entry, api->agent, clients_max) {
        listener->site.connections_max += entry->module->api->clients_max();
    }
    return listener;
}

static int listen_at(struct api *api, const char *endpoint, char *cause, size_t cause_size)
{
    struct listener *listener = prepare_listener(api, endpoint);
    return server_open(&listener->server, actor_link_loop(api->agent->link), endpoint,
                       &listener->site, cause, cause_size);
}

// Runners depend on the default socket, so only a path or "none" replaces it, and a port does not.
// Nothing replaces that of a job.
static bool wants_default(const struct settings *settings)
{
    if (settings->command != NULL) {
        return true;
    }
    bool wants = true;
    for (int i = 0; i < settings->listen_count; i++) {
        const char *endpoint = settings->listen[i];
        wants &= !http_endpoint_is_path(endpoint) && strcmp(endpoint, "none") != 0;
    }
    return wants;
}

// Opens the default socket for actorctl. If another agent with the same node name, such as another
// instance of actord@.service, already has that socket, the name of the first group is appended. A
// failure is not fatal.
static void listen_at_default(struct api *api)
{
    char endpoint[256], cause[256];
    const char *node = actor_link_name(api->agent->link);
    auth_default_endpoint(endpoint, sizeof endpoint, node);
    int error =
        find_listener(api, endpoint) != NULL ? 0 : listen_at(api, endpoint, cause, sizeof cause);
    if (error == -EADDRINUSE) {
        char name[160];
        snprintf(name, sizeof name, "%s@%s", node, api->agent->settings->groups[0].name);
        auth_default_endpoint(endpoint, sizeof endpoint, name);
        error = listen_at(api, endpoint, cause, sizeof cause);
    }
    api->default_listener = find_listener(api, endpoint);
    if (error != 0) {
        log_printf(ACTOR_LOG_INFO, "%s: %s -> actorctl cannot reach this agent (see --listen)",
                   endpoint, cause);
    }
}

static enum status listen_for_job(struct api *api)
{
    char cause[256];
    const char *path = NULL;
    int fd = job_take_socket(&path);
    struct listener *listener = prepare_listener(api, path);
    if (server_adopt(&listener->server, actor_link_loop(api->agent->link), fd, &listener->site,
                     cause, sizeof cause) != 0) {
        log_printf(ACTOR_LOG_ERROR, "%s: %s", path, cause);
        return STATUS_ERROR;
    }
    api->default_listener = listener;
    return STATUS_OK;
}

static enum status open_listeners(struct api *api)
{
    const struct settings *settings = api->agent->settings;
    char cause[256];
    for (int i = 0; i < settings->listen_count; i++) {
        const char *endpoint = settings->listen[i];
        int error =
            strcmp(endpoint, "none") == 0 ? 0 : listen_at(api, endpoint, cause, sizeof cause);
        if (error != 0) {
            log_printf(ACTOR_LOG_ERROR, "%s %s: %s",
                       raw_values_origin(settings->raw_values, "listen", endpoint), endpoint,
                       cause);
            return error == -EINVAL ? STATUS_USAGE : STATUS_ERROR;
        }
    }
    if (settings->command != NULL) {
        return listen_for_job(api);
    }
    if (wants_default(settings)) {
        listen_at_default(api);
    }
    return STATUS_OK;
}

// Opens the listeners that a reload adds. If the port is still held by one of this agent's old
// listeners, that is no error: the reload restarts the agent, which then opens the port.
static void prepare(void *self, const struct settings *next, struct diagnostics *errors)
{
    struct api *api = self;
    char cause[256];
    for (int i = 0; i < next->listen_count; i++) {
        const char *endpoint = next->listen[i];
        if (strcmp(endpoint, "none") == 0 || find_listener(api, endpoint) != NULL) {
            continue;
        }
        int error = listen_at(api, endpoint, cause, sizeof cause);
        if (error != 0 &&
            (error != -EADDRINUSE || !listener_is_moved(api->agent->settings, next, endpoint))) {
            diagnostics_add(errors, raw_values_origin(next->raw_values, "listen", endpoint),
                            "%s: %s", printable_text(endpoint).text, cause);
        }
    }
    if (wants_default(next) && !wants_default(api->agent->settings)) {
        listen_at_default(api);
    }
}

static bool is_wanted(const struct api *api, const struct listener *listener)
{
    const struct settings *settings = api->agent->settings;
    bool is_named = wants_default(settings) && listener == api->default_listener;
    for (int i = 0; i < settings->listen_count; i++) {
        is_named |= strcmp(settings->listen[i], listener->endpoint) == 0;
    }
    return is_named;
}

static void close_listener(struct api *api, struct listener *listener)
{
    server_close(listener->server);
    listener->server = NULL;
    api->default_listener = listener != api->default_listener ? api->default_listener : NULL;
}

// Answers the waiting reload requests, and then closes the listeners that are no longer configured.
// The order matters, because a request may have come through such a listener.
static void on_reloaded(void *self, const struct reload_report *report)
{
    struct api *api = self;
    reload_route_respond(&api->reload_waiters, report);
    if (report->errors.count == 0) {
        reload_route_announce(api->events);
    }
    for (int i = 0; i < LISTENERS_MAX; i++) {
        if (!is_wanted(api, &api->listeners[i])) {
            close_listener(api, &api->listeners[i]);
        }
    }
}

static enum status open_api(struct agent *agent, void **self)
{
    struct api *api = calloc(1, sizeof *api);
    if (api == NULL) {
        return STATUS_ERROR;
    }
    api->agent = agent;
    bind_routes(api);
    api->events = event_stream_new(actor_link_loop(agent->link), on_stream_ended, agent);
    api->confirmed = event_stream_new(actor_link_loop(agent->link), on_stream_ended, agent);
    agent->slices = slices_new(actor_link_loop(agent->link));
    *self = agent->api = api;
    agent->publish = publish;
    if (api->events == NULL || api->confirmed == NULL || agent->slices == NULL) {
        return STATUS_ERROR;
    }
    return open_listeners(api);
}

static void stop(void *self)
{
    struct api *api = self;
    api->agent->publish = NULL;
    if (api->events != NULL) {
        event_stream_close(api->events);
    }
    if (api->confirmed != NULL) {
        event_stream_close(api->confirmed);
    }
    reload_route_cancel(&api->reload_waiters);
    for (int i = 0; i < LISTENERS_MAX; i++) {
        close_listener(api, &api->listeners[i]);
    }
    slices_close(api->agent->slices);
}

static void free_api(void *self)
{
    struct api *api = self;
    free(api->link_error);
    free(api);
}

const struct module api_module = {.open = open_api,
                                  .join = on_join,
                                  .event = on_event,
                                  .register_changed = on_register_changed,
                                  .message = on_message,
                                  .verdict = on_verdict,
                                  .prepare = prepare,
                                  .reloaded = on_reloaded,
                                  .part = on_part,
                                  .stop = stop,
                                  .free = free_api};
