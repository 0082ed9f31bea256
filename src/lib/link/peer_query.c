// SPDX-License-Identifier: MIT
// Requests missing metadata from other nodes, on an MQTT topic or in a group packet.
#include "peer_query.h"
#include "context.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

enum {
    DELAY_MS = 1500, // the wait before a query; a node normally announces itself by then
    JITTER_MS = 500,
    CROWD = 32, // each further peer lengthens the jitter, because one response serves all
    JITTER_PER_PEER_MS = 100,
    QUERIES_MAX = 3, // queries per node; bounds the traffic if a node never responds
    NAMES_MAX = 16,  // nodes queried at once; limited because each response is broadcast
    TEXT_MAX = 200,  // the maximum length of a query packet's text; fits every transport
    MISSING_MAX = 4096,
};

// The keys of an entry in `missing`.
#define GROUP_KEY "group"     // a group in which the node has sent a message
#define QUERIES_KEY "queries" // the number of queries sent for the node

static void on_timer(uv_timer_t *timer);

static void schedule(struct actor_link *link)
{
    if (!uv_is_active((uv_handle_t *)&link->peer_query.timer)) {
        uint64_t crowd = MAX(json_object_size(link->peers.known), CROWD) - CROWD;
        uint64_t jitter_ms = link_random(link) % (JITTER_MS + crowd * JITTER_PER_PEER_MS);
        uv_timer_start(&link->peer_query.timer, on_timer, DELAY_MS + jitter_ms, 0);
    }
}

// Only an MQTT broker both retains announcements (`lingers`) and has topics.
bool peer_query_has_topic(const struct actor_link *link)
{
    return link->ops->lingers && link->ops->publish != NULL;
}

static bool has_metadata(const struct actor_link *link, const char *name, const char *group)
{
    if (!peers_has_metadata(&link->peers, name)) {
        return false;
    }
    // A broker retains one record for each name, which may be a namesake's.
    return link->announces_in_packets || !peers_has_foreign_record(&link->peers, name, group);
}

// Requests for several nodes' metadata that are sent together. `names` lists the nodes to ask on an
// MQTT topic, and `text` lists those to ask in a packet to the group `handle`.
struct batch {
    int count;
    json_t *names;
    struct link_group *handle;
    char text[TEXT_MAX];
};

// Adds a node to the batch. Returns false if the node must wait for the next batch.
static bool add_query(const struct actor_link *link, struct batch *batch, const char *name,
                      const char *group)
{
    if (!link->announces_in_packets) {
        json_array_append_new(batch->names, peer_query_has_topic(link) ? json_string(name) : NULL);
        return true;
    }
    struct link_group *handle = group_table_find(&link->group_table, group);
    size_t used = strlen(batch->text);
    if (handle == NULL) {
        return true; // this node has left the group, so there is nothing to send
    }
    if ((batch->handle != NULL && batch->handle != handle) || used + strlen(name) + 2 > TEXT_MAX) {
        return false;
    }
    batch->handle = handle;
    snprintf(batch->text + used, TEXT_MAX - used, "%s/", name);
    return true;
}

static void send_batch(const struct actor_link *link, const struct batch *batch)
{
    char *text = json_array_size(batch->names) > 0 ? json_dumps(batch->names, JSON_COMPACT) : NULL;
    if (text != NULL) {
        char topic[sizeof link->config.prefix + sizeof "/@/"];
        snprintf(topic, sizeof topic, "%s/@/", link->config.prefix);
        link->ops->publish(link->transport, topic, text, strlen(text), false);
    }
    free(text);
    if (batch->handle != NULL) {
        batch->handle->ops->announce(batch->handle, batch->text);
    }
}

static void on_timer(uv_timer_t *timer)
{
    struct actor_link *link = timer->data;
    struct batch batch = {.names = json_array(), .text = "?/"};
    const char *name;
    json_t *entry;
    void *next;
    json_object_foreach_safe(link->peer_query.missing, next, name, entry)
    {
        json_int_t queries = json_integer_value(json_object_get(entry, QUERIES_KEY));
        const char *group = json_string_value(json_object_get(entry, GROUP_KEY));
        if (link->state != LINK_UP || has_metadata(link, name, group)) {
            json_object_del(link->peer_query.missing, name);
        } else if (queries < QUERIES_MAX && batch.count < NAMES_MAX &&
                   add_query(link, &batch, name, group)) {
            batch.count++;
            json_object_set_new(entry, QUERIES_KEY, json_integer(queries + 1));
        }
    }
    send_batch(link, &batch);
    json_decref(batch.names);
    if (batch.count > 0) {
        schedule(link);
    }
}

void peer_query_heard(struct actor_link *link, const char *group, struct name node)
{
    json_t **missing = &link->peer_query.missing;
    char name[NAME_MAX_BYTES + 1] = "";
    if (!link->announces_in_packets && !peer_query_has_topic(link)) {
        return;
    }
    memcpy(name, node.text, node.len);
    if (has_metadata(link, name, group)) {
        json_object_del(*missing, name);
    } else if (json_object_get(*missing, name) == NULL &&
               json_object_size(*missing) < MISSING_MAX && strcmp(name, link->config.name) != 0) {
        *missing = *missing != NULL ? *missing : json_object();
        json_object_set_new(*missing, name, json_pack("{s:s}", GROUP_KEY, group));
        schedule(link);
    }
}

void peer_query_ask(const struct actor_link *link, const struct question *question)
{
    struct batch batch = {.names = json_array()};
    for (uint32_t i = 0; i < question->count; i++) {
        const struct name *name = &question->names[i];
        json_array_append_new(batch.names, json_stringn(name->text, name->len));
    }
    send_batch(link, &batch);
    json_decref(batch.names);
}

enum standing peer_query_standing(const struct actor_link *link, const char *node)
{
    enum standing best = STANDING_NONE;
    for (const struct link_group *handle = link->group_table.first; handle != NULL;
         handle = handle->next) {
        enum standing standing = handle->ops->standing(handle, node);
        best = MAX(best, standing);
    }
    return best;
}

void peer_query_forget(struct actor_link *link, struct name node)
{
    char name[NAME_MAX_BYTES + 1] = "";
    memcpy(name, node.text, node.len);
    json_object_del(link->peer_query.missing, name);
}

void peer_query_open(struct actor_link *link)
{
    uv_timer_init(&link->loop, &link->peer_query.timer);
    link->peer_query.timer.data = link;
}

void peer_query_close(struct actor_link *link)
{
    uv_close((uv_handle_t *)&link->peer_query.timer, NULL);
    json_decref(link->peer_query.missing);
    link->peer_query.missing = NULL;
}
