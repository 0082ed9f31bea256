// SPDX-License-Identifier: MIT
// The local HTTP API (doc/api.md): group status, the event stream and control requests.
#include "api_state.h"
#include "auth.h"
#include "control.h"
#include "event_stream.h"
#include "metrics.h"
#include "page_route.h"
#include "register_routes.h"
#include "reload_route.h"
#include "service/agent/routes/registration.h"
#include "service/agent/routes/serve_route.h"
#include "service/agent/routes/shard_route.h"
#include "strict_routes.h"

#include "daemon/agent/agent.h"
#include "daemon/base/log.h"
#include "daemon/config/raw_values.h"
#include "daemon/http/http_endpoint.h"
#include "daemon/http/stream.h"
#include "directory/render.h"
#include "format/exact_json.h"
#include "listener_check.h"
#include "os/clock.h"
#include "service/agent/failover/runners.h"
#include "service/agent/incidents/incidents.h"
#include "service/agent/operate/orders_driver.h"
#include "util/hex.h"

#include <errno.h>
#include <jansson.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

// A reload holds the old listeners, the new ones and the default socket.
enum { LISTENERS_MAX = 2 * LISTEN_MAX + 1 };
enum { CONNECTIONS_MAX = 64, BACKLOG_MAX_BYTES = 65536, PACKET_MAX_BYTES = 4096 };

struct listener {
    struct auth auth;
    struct site site;
    struct server *server; // NULL: unused entry
    char endpoint[256];
};

struct api {
    struct agent *agent;
    struct event_stream *events;
    char *link_error; // cause of the outage; NULL: the link is up, or has not failed yet
    json_t *about;    // this node's published address and tags; NULL: none yet
    struct api_state states[GROUPS_MAX];
    struct metrics metrics[GROUPS_MAX];
    struct listener listeners[LISTENERS_MAX];
    const struct listener *default_listener; // the listener at the default endpoint, or NULL
    struct reload_waiter *reload_waiters;
    struct serve_route serve_route;
};

// --- Queries -------------------------------------------------------------------------------------

static void send_json(struct response *response, json_t *json)
{
    response->body = exact_json_dumps(json, 0);
    json_decref(json);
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
    if (name == NULL || settings_group(api->agent->settings, name) != NULL) {
        response_error(response, 503, "this agent is stopping, or has not joined the group yet");
    } else {
        response_error(response, 404, "this agent is not a member of the group %s", name);
    }
    return NULL;
}

static json_t *group_json(const struct api *api, const struct agent_group *group)
{
    json_t *json = api_state_json(&api->states[group->number], group);
    json_object_set(json, "about", api->about != NULL ? api->about : json_null());
    return json;
}

static void add_link(void *links, const struct actor_transport_state *state)
{
    json_t *heard = state->received_ns != 0 ? json_real((double)state->received_ns / 1e9) : NULL;
    json_array_append_new(links, json_pack("{s:s, s:b, s:s?, s:I, s:o?}", "url", state->url, "up",
                                           state->is_up, "reason", state->reason, "received",
                                           (json_int_t)state->received, "heard", heard));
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
    return json_pack("{s:s, s:s, s:s, s:f, s:{s:s, s:b, s:s?, s:o}, s:o, s:o}", "node",
                     actor_link_name(agent->link), "version", actor_version(), "time",
                     utc_text(clock_realtime_ms()).text, "mono", (double)clock_boottime_ns() / 1e9,
                     "link", "url", actor_link_url(agent->link), "up",
                     actor_link_is_up(agent->link), "reason", api->link_error, "proven",
                     proven_ns != 0 ? json_real((double)proven_ns / 1e9) : json_null(), "links",
                     links, "groups", groups);
}

static void get_groups(void *context, const struct request *request, struct response *response)
{
    (void)request;
    send_json(response, agent_json(context, NULL));
}

static void get_group(void *context, const struct request *request, struct response *response)
{
    const struct agent_group *group = find_group(context, request->part, response);
    if (group != NULL) {
        send_json(response, group_json(context, group));
    }
}

static void get_peers(void *context, const struct request *request, struct response *response)
{
    const struct agent_group *group = find_group(context, request->part, response);
    if (group != NULL && group->directory != NULL) {
        response->body = render_peers(group->directory, group->settings->name, clock_realtime_ms());
    } else if (group != NULL) {
        response_error(response, 409, "this node has left the group");
    }
}

static void add_reason(void *list, const struct actor_reason *reason)
{
    json_array_append_new(list,
                          json_pack("{s:s, s:f, s:s, s:b}", "time", utc_text(reason->time_ms).text,
                                    "mono", (double)reason->mono_ns / 1e9, "sentence",
                                    reason->sentence, "steady", reason->is_steady));
}

static void get_why(void *context, const struct request *request, struct response *response)
{
    const struct agent_group *group = find_group(context, request->part, response);
    if (group == NULL) {
        return;
    }
    json_t *state = group_json(context, group), *because = json_array();
    actor_why(group->actor, add_reason, because);
    send_json(response,
              json_pack("{s:O, s:O, s:O, s:O, s:O, s:o}", "group", json_object_get(state, "group"),
                        "node", json_object_get(state, "node"), "role",
                        json_object_get(state, "role"), "leader", json_object_get(state, "leader"),
                        "steady", json_object_get(state, "steady"), "because", because));
    json_decref(state);
}

static void write_text(void *file, const char *text, size_t len)
{
    fwrite(text, 1, len, file);
}

static void get_record(void *context, const struct request *request, struct response *response)
{
    const struct agent_group *group = find_group(context, request->part, response);
    char *text = NULL;
    size_t len;
    FILE *file = group != NULL ? open_memstream(&text, &len) : NULL;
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

static void get_events(void *context, const struct request *request, struct response *response)
{
    struct api *api = context;
    const char *name = request_query(request, "group");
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
    struct stream *stream = event_stream_subscribe(api->events, &options, &has_missed);
    if (stream == NULL) {
        response_error(response, 503, "too many event stream readers (limit: %d)",
                       options.is_runner ? EVENT_STREAM_RUNNERS_MAX : EVENT_STREAM_READERS_MAX);
        return;
    }
    struct agent_group *followed =
        group != NULL ? group : agent_next_group_or_drained(api->agent, NULL);
    bool is_runner = followed != NULL && request_query(request, "runner") != NULL;
    const char *refusal = is_runner ? registration_open(followed, request, stream) : NULL;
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
    send_json(response, json_pack("{s:s?}", "leader", leader));
}

static void get_leader(void *context, const struct request *request, struct response *response)
{
    const struct agent_group *group =
        find_group(context, request_query(request, "group"), response);
    if (group != NULL) {
        send_leader(response, agent_group_has_turn(group), api_state_leader(group));
    }
}

static void get_steady(void *context, const struct request *request, struct response *response)
{
    const struct agent_group *group =
        find_group(context, request_query(request, "group"), response);
    if (group != NULL) {
        send_leader(response, agent_group_is_steady(group), api_state_steady(group));
    }
}

static void get_metrics(void *context, const struct request *request, struct response *response)
{
    const struct api *api = context;
    (void)request;
    response->type = "text/plain; version=0.0.4; charset=utf-8";
    response->body = metrics_text(api->agent, api->metrics);
    response->status = response->body != NULL ? 200 : 503;
}

// --- Control requests ----------------------------------------------------------------------------

static void control(struct api *api, const struct request *request, control_fn *handler,
                    struct response *response)
{
    json_error_t error;
    struct agent_group *group = find_group(api, request->part, response);
    if (group == NULL) {
        return;
    }
    if (group->drained && handler != control_enabled && handler != registration_report) {
        response_error(response, 409, "this node has left the group: enable it first");
        return;
    }
    // Allow U+0000 only in requests that carry application data. The other requests contain names,
    // which are used as C strings.
    bool has_value =
        handler == control_value || handler == control_tell || handler == strict_routes_call;
    json_t *body = json_loadb(request->body, request->body_len,
                              JSON_DECODE_ANY | (has_value ? JSON_ALLOW_NUL : 0), &error);
    if (body == NULL) {
        response_error(response, 400, "the body must be JSON: %s", error.text);
        return;
    }
    handler(group, body, response);
    json_decref(body);
    if (response->body == NULL && response->stream == NULL) {
        send_json(response, group_json(api, group));
    }
}

#define CONTROL_ROUTE(name, handler)                                                          \
    static void name(void *context, const struct request *request, struct response *response) \
    {                                                                                         \
        control(context, request, handler, response);                                         \
    }
#define CONTROL(name) CONTROL_ROUTE(put_##name, control_##name)

CONTROL(value)
CONTROL(enabled)
CONTROL(away)
CONTROL(handover)
CONTROL(steady)
CONTROL(epoch)
CONTROL(solo)
CONTROL(drained)
CONTROL(parameters)
CONTROL(tell)
CONTROL(order)

static void get_order(void *context, const struct request *request, struct response *response)
{
    struct agent_group *group = find_group(context, request->part, response);
    if (group != NULL) {
        control_order(group, NULL, response);
    }
}
CONTROL(notify)

static void get_history(void *context, const struct request *request, struct response *response)
{
    const struct agent_group *group = find_group(context, request->part, response);
    if (group != NULL && group->drained) {
        response_error(response, 409, "this node has left the group: ask another node");
    } else if (group != NULL) {
        send_json(response, incidents_describe(group));
    }
}

static void get_strict(void *context, const struct request *request, struct response *response)
{
    struct agent_group *group = find_group(context, request->part, response);
    if (group != NULL) {
        strict_routes_status(group, response);
    }
}

static void get_lock(void *context, const struct request *request, struct response *response)
{
    struct agent_group *group = find_group(context, request->part, response);
    if (group != NULL) {
        strict_routes_lock(group, request, response);
    }
}

static void get_stations(void *context, const struct request *request, struct response *response)
{
    register_routes_stations(find_group(context, request->part, response), request, response);
}

CONTROL_ROUTE(post_forget, register_routes_forget)

CONTROL_ROUTE(put_runner, registration_report)

CONTROL_ROUTE(put_resources, registration_resources)

static void serve_shards(void *context, const struct request *request, struct response *response)
{
    const char *name = request_query(request, "group");
    shard_route_serve(find_group(context, name, response), request, response);
}

CONTROL_ROUTE(put_obstacle, registration_obstacle)

CONTROL_ROUTE(post_call, strict_routes_call)

CONTROL_ROUTE(post_strict, strict_routes_change)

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

static void ask_serve(void *context, const struct request *request, struct response *response)
{
    struct api *api = context;
    serve_route_ask(&api->serve_route, api->events, request, response);
}

static void put_answer(void *context, const struct request *request, struct response *response)
{
    serve_route_answer(&((struct api *)context)->serve_route, request, response);
}

// --- Routes --------------------------------------------------------------------------------------

static const struct route routes[] = {
    {"GET", "/", page_route_get},
    {"GET", "/v1/groups", get_groups},
    {"GET", "/v1/groups/*", get_group},
    {"GET", "/v1/groups/*/peers", get_peers},
    {"GET", "/v1/groups/*/stations", get_stations},
    {"POST", "/v1/groups/*/forget", post_forget},
    {"GET", "/v1/groups/*/why", get_why},
    {"GET", "/v1/groups/*/history", get_history},
    {"POST", "/v1/groups/*/notify", put_notify},
    {"GET", "/v1/groups/*/record", get_record},
    {"PUT", "/v1/groups/*/value", put_value},
    {"PUT", "/v1/groups/*/enabled", put_enabled},
    {"PUT", "/v1/groups/*/away", put_away},
    {"PUT", "/v1/groups/*/handover", put_handover},
    {"PUT", "/v1/groups/*/steady", put_steady},
    {"PUT", "/v1/groups/*/epoch", put_epoch},
    {"PUT", "/v1/groups/*/solo", put_solo},
    {"PUT", "/v1/groups/*/drained", put_drained},
    {"PUT", "/v1/groups/*/parameters", put_parameters},
    {"PUT", "/v1/groups/*/runner", put_runner},
    {"PUT", "/v1/groups/*/obstacle", put_obstacle},
    {"PUT", "/v1/groups/*/resources", put_resources},
    {"POST", "/v1/groups/*/order", put_order},
    {"GET", "/v1/groups/*/order", get_order},
    {"POST", "/v1/groups/*/tell", put_tell},
    {"GET", "/v1/groups/*/strict", get_strict},
    {"POST", "/v1/groups/*/strict", post_strict},
    {"POST", "/v1/groups/*/call", post_call},
    {"GET", "/v1/groups/*/lock", get_lock},
    {"GET", "/v1/events", get_events},
    {"GET", "/v1/shard-runner", serve_shards},
    {"PUT", "/v1/shard-runner", serve_shards},
    {"POST", "/v1/decode", post_decode},
    {"GET", "/v1/reload", get_reload},
    {"POST", "/v1/reload", post_reload},
    {"POST", "/v1/reload/preview", post_preview},
    {"POST", "/v1/reload/services", ask_serve},
    {"PUT", "/v1/reload/services", put_answer},
    {"GET", "/metrics", get_metrics},
    {"GET", "/live", get_live},
    {"GET", "/ready", get_ready},
    {"GET", "/leader", get_leader},
    {"GET", "/steady", get_steady},
};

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
    } else if (!agent_group_delays(group, event)) {
        (event->shard != NULL ? event_stream_publish_in_burst
                              : event_stream_publish)(api->events, event->group, json);
    }
}

static void on_register_changed(void *self, struct agent_group *group,
                                const struct actor_event *event, const char *json, bool is_station)
{
    if (is_station || agent_group_delays(group, event)) {
        event_stream_publish_in_burst(((const struct api *)self)->events, event->group, json);
    }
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

static void on_announced(void *self, const char *about)
{
    struct api *api = self;
    json_decref(api->about);
    api->about = json_loads(about, 0, NULL);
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

static int listen_at(struct api *api, const char *endpoint, char *cause, size_t cause_size)
{
    struct listener *listener = api->listeners;
    while (listener->server != NULL) {
        listener++;
    }
    snprintf(listener->endpoint, sizeof listener->endpoint, "%s", endpoint);
    auth_init(&listener->auth, endpoint, api->agent);
    listener->site = (struct site){.routes = routes,
                                   .route_count = sizeof routes / sizeof *routes,
                                   .admit = auth_admit,
                                   .admit_context = &listener->auth,
                                   .context = api,
                                   .connections_max = CONNECTIONS_MAX + strict_routes_clients_max(),
                                   .evicts_idle = true};
    return server_open(&listener->server, actor_link_loop(api->agent->link), endpoint,
                       &listener->site, cause, cause_size);
}

// Runners depend on the default socket, so only a path or "none" replaces it, and a port does not.
static bool wants_default(const struct settings *settings)
{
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

static enum status open_listeners(struct api *api)
{
    const struct settings *settings = api->agent->settings;
    char cause[256];
    for (int i = 0; i < settings->listen_count; i++) {
        const char *endpoint = settings->listen[i];
        int error =
            strcmp(endpoint, "none") == 0 ? 0 : listen_at(api, endpoint, cause, sizeof cause);
        if (error != 0) {
            log_printf(ACTOR_LOG_ERROR, "--listen %s: %s", endpoint, cause);
            return error == -EINVAL ? STATUS_USAGE : STATUS_ERROR;
        }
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
    api->events = event_stream_new(actor_link_loop(agent->link), registration_close, agent);
    *self = agent->api = api;
    agent->publish = publish;
    return api->events != NULL ? open_listeners(api) : STATUS_ERROR;
}

static void stop(void *self)
{
    struct api *api = self;
    api->agent->publish = NULL;
    if (api->events != NULL) {
        event_stream_close(api->events);
    }
    reload_route_cancel(&api->reload_waiters);
    for (int i = 0; i < LISTENERS_MAX; i++) {
        close_listener(api, &api->listeners[i]);
    }
}

static void free_api(void *self)
{
    struct api *api = self;
    free(api->link_error);
    json_decref(api->about);
    free(api);
}

const struct module api_module = {.open = open_api,
                                  .join = on_join,
                                  .event = on_event,
                                  .register_changed = on_register_changed,
                                  .message = on_message,
                                  .verdict = on_verdict,
                                  .announced = on_announced,
                                  .prepare = prepare,
                                  .reloaded = on_reloaded,
                                  .part = on_part,
                                  .stop = stop,
                                  .free = free_api};
