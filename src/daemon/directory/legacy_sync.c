// SPDX-License-Identifier: MIT
// Polls legacy nodes, which still run the P2P consumer scheduler, with that scheduler's protocol. A
// legacy node is available while it responds or sends its own requests. Programs list the legacy
// nodes in Redis.
#include "daemon/agent/module.h"

#include "daemon/agent/agent.h"
#include "daemon/base/ip.h"
#include "daemon/base/now.h"
#include "daemon/http/client.h"
#include "directory.h"

#include <jansson.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

enum { ANSWER_MS = 2000, AT_ONCE_MAX = 32, STANDARD_INTERVAL_MS = 60000 };

struct syncer;

struct call {
    struct call *next;
    struct syncer *owner;
    struct seat *seat;
    struct caller *caller; // NULL: the request is queued
    char uuid[65], ip[INET6_ADDRSTRLEN], port[8];
};

struct syncer {
    struct agent *agent;
    struct client *client; // NULL until the first request
    uv_timer_t interval, silence;
    int64_t interval_ms;
    struct call *waiting, *calling;
    int calls; // requests in flight
};

// --- Timeouts ------------------------------------------------------------------------------------

static int64_t clock_ms(void)
{
    return now_ns() / 1000000;
}

static void look(uv_timer_t *timer)
{
    struct syncer *syncer = timer->data;
    struct agent *agent = syncer->agent;
    int64_t after_ms = syncer->interval_ms + ANSWER_MS, due_ms = INT64_MAX, at_ms = clock_ms();
    for (struct seat *seat = seat_next(agent, NULL); seat != NULL; seat = seat_next(agent, seat)) {
        if (directory_miss_strangers(seat->directory, now_utc_ms(), at_ms, after_ms)) {
            agent->listed(seat);
        }
        int64_t its_ms = directory_miss_due_ms(seat->directory, after_ms);
        due_ms = its_ms < due_ms ? its_ms : due_ms;
    }
    if (due_ms != INT64_MAX) {
        uv_timer_start(timer, look, (uint64_t)(due_ms > at_ms ? due_ms - at_ms : 1), 0);
    }
}

// --- Requests ------------------------------------------------------------------------------------

static void start_calls(struct syncer *syncer);

static void free_call(struct call *call)
{
    caller_free(call->caller);
    free(call);
}

static void on_answered(void *context, int status, const char *why)
{
    struct call *call = context, **at = &call->owner->calling;
    struct syncer *syncer = call->owner;
    struct seat *seat = call->seat;
    (void)why;
    while (*at != call) {
        at = &(*at)->next;
    }
    *at = call->next;
    syncer->calls--;
    bool is_there = status >= 200 && status < 300 && seat->directory != NULL;
    if (is_there &&
        directory_hear_stranger(seat->directory, call->uuid, call->ip, now_utc_ms(), clock_ms())) {
        syncer->agent->listed(seat);
    }
    free_call(call);
    start_calls(syncer);
}

static bool start_call(struct syncer *syncer, struct call *call)
{
    const struct node *self = &call->seat->directory->self;
    char url[128];
    bool is_v6 = strchr(call->ip, ':') != NULL;
    snprintf(url, sizeof url, "http://%s%s%s%s/sync", is_v6 ? "[" : "", call->ip, is_v6 ? "]" : "",
             call->port);
    json_t *body =
        json_pack("{s:s, s:s*}", "uuid", self->uuid, "ip", self->ip[0] != '\0' ? self->ip : NULL);
    char *text = json_dumps(body, 0);
    json_decref(body);
    call->caller = caller_new(syncer->client, url, ANSWER_MS, on_answered, call);
    bool is_sent = call->caller != NULL && text != NULL && caller_send(call->caller, text);
    free(text);
    return is_sent;
}

static void start_calls(struct syncer *syncer)
{
    while (syncer->waiting != NULL && syncer->calls < AT_ONCE_MAX) {
        struct call *call = syncer->waiting;
        syncer->waiting = call->next;
        if (call->seat->directory != NULL && start_call(syncer, call)) {
            call->next = syncer->calling;
            syncer->calling = call;
            syncer->calls++;
        } else {
            free_call(call);
        }
    }
}

// --- Polling rounds ------------------------------------------------------------------------------

// Parses "IP[:PORT]". An IPv6 address needs brackets if a port follows.
static bool read_place(const char *text, struct call *call)
{
    char ip[80];
    snprintf(ip, sizeof ip, "%s", text);
    char *colon = strrchr(ip, ':');
    if (!is_ip(ip) && colon != NULL) {
        bool is_port = colon[1] != '\0' && strspn(colon + 1, "0123456789") == strlen(colon + 1);
        if (!is_port || strlen(colon) >= sizeof call->port) {
            return false;
        }
        snprintf(call->port, sizeof call->port, "%s", colon);
        *colon = '\0';
    }
    size_t len = strlen(ip);
    bool is_bracketed = len > 2 && ip[0] == '[' && ip[len - 1] == ']';
    snprintf(call->ip, sizeof call->ip, "%.*s", (int)(is_bracketed ? len - 2 : len),
             ip + is_bracketed);
    return is_ip(call->ip);
}

static void add_call(struct syncer *syncer, struct seat *seat, const char *uuid, const char *place)
{
    const struct node *known = directory_find(seat->directory, uuid);
    struct call *call = strlen(uuid) < sizeof call->uuid ? calloc(1, sizeof *call) : NULL;
    bool is_member = known != NULL && known->is_member && !known->is_doubted;
    if (call == NULL || is_member || !read_place(place, call)) {
        free(call);
        return;
    }
    call->owner = syncer;
    call->seat = seat;
    snprintf(call->uuid, sizeof call->uuid, "%s", uuid);
    call->next = syncer->waiting;
    syncer->waiting = call;
    if (directory_know_stranger(seat->directory, uuid, call->ip, now_utc_ms())) {
        syncer->agent->listed(seat);
    }
}

// No new round starts while requests of the previous round are queued.
static void on_interval(uv_timer_t *timer)
{
    struct syncer *syncer = timer->data;
    struct agent *agent = syncer->agent;
    const char *uuid;
    json_t *place;
    if (syncer->waiting != NULL) {
        return;
    }
    for (struct seat *seat = seat_next(agent, NULL); seat != NULL; seat = seat_next(agent, seat)) {
        json_t *strangers = json_incref(seat->directory->strangers);
        json_object_foreach(strangers, uuid, place)
        {
            add_call(syncer, seat, uuid, json_string_value(place));
        }
        json_decref(strangers);
    }
    if (syncer->waiting != NULL && syncer->client == NULL) {
        syncer->client = client_open(timer->loop);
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
        return STATUS_TROUBLE;
    }
    syncer->agent = agent;
    syncer->interval_ms =
        settings->sync_ns != 0 ? settings->sync_ns / 1000000 : STANDARD_INTERVAL_MS;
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

// The change may have added a legacy node whose timeout must be scheduled.
static void listed(void *self, struct seat *seat)
{
    struct syncer *syncer = self;
    (void)seat;
    if (!uv_is_active((uv_handle_t *)&syncer->silence)) {
        uv_timer_start(&syncer->silence, look, 0, 0);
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
    drop_calls(syncer->calling);
    client_close(syncer->client);
    uv_close((uv_handle_t *)&syncer->interval, NULL);
    uv_close((uv_handle_t *)&syncer->silence, NULL);
}

const struct sink sync_sink = {.open = open_syncer, .listed = listed, .stop = stop, .free = free};
