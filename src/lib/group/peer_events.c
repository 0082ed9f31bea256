// SPDX-License-Identifier: MIT
// Builds `peer` events from the metadata that other nodes announce, which must be validated first.
#include "peer_events.h"
#include "base/os/clock.h"
#include "base/os/endpoint.h"
#include "group.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

// The hold ends before the confirmed `leave`, whose hooks read the exports (rule R2).
enum { HOLDS_PER_GAP = 4, HOLD_MAX_MS = 500, RETRY_MAX_S = 3600 };

struct held_peer {
    char node[NAME_MAX_BYTES + 1];
    json_t *about; // the link forgets the metadata of a member that has left; may be NULL
    int64_t joined_ms, lost_ms;
    int64_t due_ns; // NEVER while the link is down
};

// --- Validating metadata -------------------------------------------------------------------------

// Returns the text if it is an IP address, else NULL.
static const char *parse_ip(const json_t *item)
{
    const char *text = json_string_value(item);
    return endpoint_is_ip(text) ? text : NULL;
}

static const char *parse_uuid(const json_t *item, const char *node)
{
    const char *text = json_string_value(item);
    size_t len = json_string_length(item);
    bool is_uuid = text != NULL && len > 0 && len <= NAME_MAX_BYTES && text_is_plain(text, len);
    return is_uuid ? text : node;
}

static char *write_addresses(const json_t *all)
{
    json_t *addresses = json_array();
    size_t index;
    json_t *item;
    json_array_foreach(all, index, item)
    {
        if (parse_ip(item) != NULL) {
            json_array_append(addresses, item);
        }
    }
    char *text = json_dumps(addresses, JSON_COMPACT);
    json_decref(addresses);
    return text;
}

static char *write_tags(json_t *all)
{
    json_t *tags = json_object(), *item;
    const char *key;
    json_object_foreach(all, key, item)
    {
        if (json_is_string(item)) {
            json_object_set(tags, key, item);
        }
    }
    char *text = json_dumps(tags, JSON_COMPACT);
    json_decref(tags);
    return text;
}

// --- The event -----------------------------------------------------------------------------------

// Takes ownership of `about`.
static void emit(const struct actor *actor, const char *node, json_t *about, bool here,
                 int64_t since_ms)
{
    const struct event_listener *to = &actor->listener;
    char *addresses = write_addresses(json_object_get(about, "addresses"));
    char *tags = write_tags(json_object_get(about, "tags"));
    struct actor_event event = {
        .type = ACTOR_EVENT_PEER,
        .until_ns = atomic_load_explicit(&to->until_ns[0], memory_order_relaxed),
        .member = node,
        .here = here,
        .ip = parse_ip(json_object_get(about, "ip")),
        .uuid = parse_uuid(json_object_get(about, "uuid"), node),
        .addresses = addresses != NULL ? addresses : "[]",
        .tags = tags != NULL ? tags : "{}",
        .since_ms = since_ms,
    };
    events_emit_other(to, &event);
    free(addresses);
    free(tags);
    json_decref(about);
}

// --- Held events ---------------------------------------------------------------------------------

// Returns false if memory runs out.
static bool hold(struct actor *actor, const char *node, int64_t joined_ms)
{
    struct peer_events *self = &actor->peer_events;
    if (self->held_count == self->held_capacity) {
        const size_t capacity = 2 * self->held_capacity + 1;
        struct held_peer *grown = realloc(self->held, capacity * sizeof *grown);
        if (grown == NULL) {
            return false;
        }
        self->held = grown;
        self->held_capacity = capacity;
    }

    const int64_t gap_ns = engine_params(actor->engine)->gap_ns;
    struct held_peer *held = &self->held[self->held_count++];
    *held = (struct held_peer){.about = peers_get_metadata(&actor->link->peers, node),
                               .joined_ms = joined_ms,
                               .lost_ms = clock_realtime_ms(),
                               .due_ns = clock_boottime_ns() +
                                         MIN(gap_ns / HOLDS_PER_GAP, HOLD_MAX_MS * NS_PER_MS)};
    memcpy(held->node, node, sizeof held->node);
    self->due_ns = MIN(self->due_ns, held->due_ns);
    return true;
}

static struct held_peer take_held(struct peer_events *self, size_t at)
{
    const struct held_peer held = self->held[at];
    self->held_count--;
    memmove(&self->held[at], &self->held[at + 1], (self->held_count - at) * sizeof held);
    return held;
}

// Drops the node's held event. Returns the time since which the node has then been here.
static int64_t drop_held(struct peer_events *self, const char *node)
{
    for (size_t i = 0; i < self->held_count; i++) {
        if (strcmp(self->held[i].node, node) == 0) {
            const struct held_peer held = take_held(self, i);
            json_decref(held.about);
            return held.joined_ms;
        }
    }
    return clock_realtime_ms();
}

// Returns a cycle, unless the member has announced longer delays between its connection attempts.
static int64_t reconnection_ns(const struct actor *actor, const struct held_peer *held)
{
    const struct params *params = engine_params(actor->engine);
    const json_int_t retry_s = json_integer_value(json_object_get(held->about, "retry"));
    return MAX(params->cycle_ns, MIN(MAX(retry_s, 0), RETRY_MAX_S) * NS_PER_S + params->gap_ns);
}

void peer_events_link_changed(struct actor *actor, bool is_up)
{
    struct peer_events *self = &actor->peer_events;
    const int64_t now_ns = clock_boottime_ns();
    self->due_ns = NEVER;
    for (size_t i = 0; i < self->held_count; i++) {
        struct held_peer *held = &self->held[i];
        held->due_ns = is_up ? now_ns + reconnection_ns(actor, held) : NEVER;
        self->due_ns = MIN(self->due_ns, held->due_ns);
    }
}

int64_t peer_events_deadline_ns(const struct peer_events *peer_events)
{
    return peer_events->held_count > 0 ? peer_events->due_ns : NEVER;
}

static void emit_held(struct actor *actor, struct held_peer held)
{
    struct actor_link *link = actor->link;
    const bool was_busy = link_begin_callback(link);
    // The callback may call actor_peer_about().
    json_t *departed = json_pack("{s:O*}", held.node, held.about);
    link->peers.departed = departed;
    emit(actor, held.node, held.about, false, held.lost_ms);
    link->peers.departed = NULL;
    json_decref(departed);
    link_end_callback(link, was_busy);
}

void peer_events_run(struct actor *actor, int64_t now_ns)
{
    struct peer_events *self = &actor->peer_events;
    self->due_ns = NEVER;
    for (size_t i = 0; i < self->held_count;) {
        if (self->held[i].due_ns <= now_ns) {
            emit_held(actor, take_held(self, i));
        } else {
            self->due_ns = MIN(self->due_ns, self->held[i].due_ns);
            i++;
        }
    }
}

// --- Joins and leaves ----------------------------------------------------------------------------

void peer_events_on_event(struct actor *actor, const struct event *event)
{
    struct peer_events *self = &actor->peer_events;
    char node[NAME_MAX_BYTES + 1] = "";
    if (event->type != EVENT_JOIN && event->type != EVENT_LEAVE) {
        return;
    }
    memcpy(node, event->who.text, event->who.len);
    if (self->since == NULL) {
        self->since = json_object();
    }

    if (event->type == EVENT_JOIN) {
        const int64_t since_ms = drop_held(self, node);
        json_object_set_new(self->since, node, json_integer(since_ms));
        emit(actor, node, peers_get_metadata(&actor->link->peers, node), true, since_ms);
        return;
    }

    const int64_t joined_ms = json_integer_value(json_object_get(self->since, node));
    json_object_del(self->since, node);
    const bool is_will = event->member_reason == MEMBER_LOST && link_has_only_broker(actor->link);
    if (is_will && hold(actor, node, joined_ms)) {
        return;
    }
    emit(actor, node, peers_get_metadata(&actor->link->peers, node), false, clock_realtime_ms());
}

void peer_events_on_change(const struct actor *actor, const char *node)
{
    const json_t *since = json_object_get(actor->peer_events.since, node);
    if (since != NULL) {
        emit(actor, node, peers_get_metadata(&actor->link->peers, node), true,
             json_integer_value(since));
    }
}

bool peer_events_is_member(const struct peer_events *peer_events, struct name node)
{
    char key[NAME_MAX_BYTES + 1] = "";
    memcpy(key, node.text, node.len);
    return json_object_get(peer_events->since, key) != NULL;
}

void peer_events_free(struct peer_events *peer_events)
{
    for (size_t i = 0; i < peer_events->held_count; i++) {
        json_decref(peer_events->held[i].about);
    }
    free(peer_events->held);
    json_decref(peer_events->since);
    *peer_events = (struct peer_events){0};
}
