// SPDX-License-Identifier: MIT
// Builds `peer` events from the metadata that other nodes announce, which must be validated first.
#include "peer_events.h"
#include "base/os/clock.h"
#include "base/os/endpoint.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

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

static void emit(const struct event_listener *to, const struct peers *peers, const char *node,
                 bool here, int64_t since_ms)
{
    json_t *about = peers_get_metadata(peers, node);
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

void peer_events_on_event(struct peer_events *peer_events, const struct event_listener *to,
                          const struct peers *peers, const struct event *event)
{
    char node[NAME_MAX_BYTES + 1] = "";
    bool is_here = event->type == EVENT_JOIN;
    if (!is_here && event->type != EVENT_LEAVE) {
        return;
    }
    int64_t now_ms = clock_realtime_ms();
    memcpy(node, event->who.text, event->who.len);
    if (peer_events->since == NULL) {
        peer_events->since = json_object();
    }
    if (is_here) {
        json_object_set_new(peer_events->since, node, json_integer(now_ms));
    } else {
        json_object_del(peer_events->since, node);
    }
    emit(to, peers, node, is_here, now_ms);
}

void peer_events_on_change(const struct peer_events *peer_events, const struct event_listener *to,
                           const struct peers *peers, const char *node)
{
    const json_t *since = json_object_get(peer_events->since, node);
    if (since != NULL) {
        emit(to, peers, node, true, json_integer_value(since));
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
    json_decref(peer_events->since);
    peer_events->since = NULL;
}
