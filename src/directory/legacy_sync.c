// SPDX-License-Identifier: MIT
// Polls legacy nodes, which still run an older program (the P2P consumer scheduler), over that
// program's HTTP API. A legacy node counts as available while it responds or sends its own
// requests. The list of legacy nodes is read from Redis.
#include "daemon/agent/module.h"

#include "base/format/url.h"
#include "base/os/clock.h"
#include "base/os/endpoint.h"
#include "daemon/agent/agent.h"
#include "daemon/http/http_client.h"
#include "directory.h"

#include <jansson.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

enum { RESPONSE_TIMEOUT_MS = 2000, IN_FLIGHT_MAX = 32, DEFAULT_INTERVAL_MS = 60000 };

struct syncer;

struct call {
    struct call *next;
    struct syncer *owner;
    struct agent_group *group;
    struct http_target *target; // NULL: the request is queued
    char uuid[65], ip[INET6_ADDRSTRLEN], port[8];
};

struct syncer {
    struct agent *agent;
    struct http_client *client; // NULL until the first request
    uv_timer_t interval, silence;
    int64_t interval_ms;
    struct call *waiting, *in_flight;
    int calls; // requests in flight
};

// --- Timeouts ------------------------------------------------------------------------------------

static int64_t clock_ms(void)
{
    return clock_boottime_ns() / NS_PER_MS;
}

static void expire_silent(uv_timer_t *timer)
{
    struct syncer *syncer = timer->data;
    struct agent *agent = syncer->agent;
    int64_t after_ms = syncer->interval_ms + RESPONSE_TIMEOUT_MS, due_ms = INT64_MAX,
            at_ms = clock_ms();
    for (struct agent_group *group = agent_next_group(agent, NULL); group != NULL;
         group = agent_next_group(agent, group)) {
        if (directory_expire_legacy(group->directory, clock_realtime_ms(), at_ms, after_ms)) {
            CALL_MODULES(agent, directory_changed, group);
        }
        int64_t group_ms = directory_legacy_due_ms(group->directory, after_ms);
        due_ms = group_ms < due_ms ? group_ms : due_ms;
    }
    if (due_ms != INT64_MAX) {
        uv_timer_start(timer, expire_silent, (uint64_t)(due_ms > at_ms ? due_ms - at_ms : 1), 0);
    }
}

// --- Requests ------------------------------------------------------------------------------------

static void start_calls(struct syncer *syncer);

static void free_call(struct call *call)
{
    http_target_free(call->target);
    free(call);
}

static void on_response(void *context, int status, const char *cause)
{
    struct call *call = context, **at = &call->owner->in_flight;
    struct syncer *syncer = call->owner;
    struct agent_group *group = call->group;
    (void)cause;
    while (*at != call) {
        at = &(*at)->next;
    }
    *at = call->next;
    syncer->calls--;
    bool is_present = status >= 200 && status < 300 && group->directory != NULL;
    if (is_present && directory_touch_legacy(group->directory, call->uuid, call->ip,
                                             clock_realtime_ms(), clock_ms())) {
        CALL_MODULES(syncer->agent, directory_changed, group);
    }
    free_call(call);
    start_calls(syncer);
}

static bool start_call(struct syncer *syncer, struct call *call)
{
    const struct directory_node *self = &call->group->directory->self;
    char url[128];
    bool is_v6 = strchr(call->ip, ':') != NULL;
    snprintf(url, sizeof url, "http://%s%s%s%s/sync", is_v6 ? "[" : "", call->ip, is_v6 ? "]" : "",
             call->port);
    json_t *body =
        json_pack("{s:s, s:s*}", "uuid", self->uuid, "ip", self->ip[0] != '\0' ? self->ip : NULL);
    char *text = json_dumps(body, 0);
    json_decref(body);
    call->target = http_target_new(syncer->client, url, RESPONSE_TIMEOUT_MS, on_response, call);
    bool is_sent = call->target != NULL && text != NULL && http_target_send(call->target, text);
    free(text);
    return is_sent;
}

static void start_calls(struct syncer *syncer)
{
    while (syncer->waiting != NULL && syncer->calls < IN_FLIGHT_MAX) {
        struct call *call = syncer->waiting;
        syncer->waiting = call->next;
        if (call->group->directory != NULL && start_call(syncer, call)) {
            call->next = syncer->in_flight;
            syncer->in_flight = call;
            syncer->calls++;
        } else {
            free_call(call);
        }
    }
}

// --- Polling rounds ------------------------------------------------------------------------------

// Parses "IP[:PORT]". An IPv6 address needs brackets if a port follows.
static bool parse_endpoint(const char *text, struct call *call)
{
    char copy[80];
    snprintf(copy, sizeof copy, "%s", text);
    struct url_span host = {copy, strlen(copy)};
    const char *port = endpoint_is_ip(copy) ? NULL : url_split_port(copy, &host);
    if (port != NULL) {
        size_t len = strlen(port);
        if (len == 0 || strspn(port, "0123456789") != len || len + 1 >= sizeof call->port) {
            return false;
        }
        snprintf(call->port, sizeof call->port, ":%s", port);
    }
    snprintf(call->ip, sizeof call->ip, "%.*s", (int)host.len, host.at);
    return endpoint_is_ip(call->ip);
}

static void add_call(struct syncer *syncer, struct agent_group *group, const char *uuid,
                     const char *endpoint)
{
    const struct directory_node *known = directory_find(group->directory, uuid);
    struct call *call = strlen(uuid) < sizeof call->uuid ? calloc(1, sizeof *call) : NULL;
    bool is_member = known != NULL && known->is_member && !known->is_unconfirmed;
    if (call == NULL || is_member || !parse_endpoint(endpoint, call)) {
        free(call);
        return;
    }
    call->owner = syncer;
    call->group = group;
    snprintf(call->uuid, sizeof call->uuid, "%s", uuid);
    call->next = syncer->waiting;
    syncer->waiting = call;
    if (directory_add_legacy(group->directory, uuid, call->ip, clock_realtime_ms())) {
        CALL_MODULES(syncer->agent, directory_changed, group);
    }
}

// Queues an HTTP request to every listed node that does not run actord, unless requests from the
// previous interval are still queued.
static void on_interval(uv_timer_t *timer)
{
    struct syncer *syncer = timer->data;
    struct agent *agent = syncer->agent;
    const char *uuid;
    json_t *endpoint;
    if (syncer->waiting != NULL) {
        return;
    }
    for (struct agent_group *group = agent_next_group(agent, NULL); group != NULL;
         group = agent_next_group(agent, group)) {
        json_t *legacy_nodes = json_incref(group->directory->legacy_nodes);
        json_object_foreach(legacy_nodes, uuid, endpoint)
        {
            add_call(syncer, group, uuid, json_string_value(endpoint));
        }
        json_decref(legacy_nodes);
    }
    if (syncer->waiting != NULL && syncer->client == NULL) {
        syncer->client = http_client_open(timer->loop);
    }
    start_calls(syncer);
}

// --- Life cycle ----------------------------------------------------------------------------------

static enum status open_syncer(struct agent *agent, void **self)
{
    const struct settings *settings = agent->settings;
    uv_loop_t *loop = actor_link_loop(agent->link);
    if (settings->sync_ns == 0 && settings->sync_listen == NULL) {
        return STATUS_OK;
    }
    struct syncer *syncer = calloc(1, sizeof *syncer);
    if (syncer == NULL) {
        return STATUS_ERROR;
    }
    syncer->agent = agent;
    syncer->interval_ms =
        settings->sync_ns != 0 ? settings->sync_ns / NS_PER_MS : DEFAULT_INTERVAL_MS;
    uv_timer_init(loop, &syncer->interval);
    uv_timer_init(loop, &syncer->silence);
    syncer->interval.data = syncer->silence.data = syncer;
    if (settings->sync_ns != 0) {
        uint64_t interval_ms = (uint64_t)syncer->interval_ms;
        uv_timer_start(&syncer->interval, on_interval, interval_ms, interval_ms);
    }
    *self = syncer;
    return STATUS_OK;
}

// Starts the timer that marks silent nodes without actord as absent, because such a node may just
// have been added.
static void directory_changed(void *self, struct agent_group *group)
{
    struct syncer *syncer = self;
    (void)group;
    if (!uv_is_active((uv_handle_t *)&syncer->silence)) {
        uv_timer_start(&syncer->silence, expire_silent, 0, 0);
    }
}

static void drop_calls(struct call *call)
{
    while (call != NULL) {
        struct call *next = call->next;
        free_call(call);
        call = next;
    }
}

static void stop(void *self)
{
    struct syncer *syncer = self;
    drop_calls(syncer->waiting);
    drop_calls(syncer->in_flight);
    http_client_close(syncer->client);
    uv_close((uv_handle_t *)&syncer->interval, NULL);
    uv_close((uv_handle_t *)&syncer->silence, NULL);
}

const struct module legacy_sync_module = {
    .open = open_syncer, .directory_changed = directory_changed, .stop = stop, .free = free};
