// SPDX-License-Identifier: MIT
// A client: a plain connection to the broker of a link.
#include "asyncactor/client.h"
#include "lib/link/link.h"
#include "lib/link/traffic.h"
#include "lib/private/agent_calls.h"
#include "transports/plain.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { SUFFIX_MAX = 16 };

struct actor_client {
    struct actor_link *link;
    const struct transport_slot *broker; // the link's own connection
    struct transport_slot slot;
    actor_client_fn *on_event;
    void *context;
    int64_t proven_ns;
    char id[CLIENT_ID_MAX + SUFFIX_MAX + 2];
    char *filters[];
};

static void emit(void *host, const struct actor_client_event *event)
{
    const struct actor_client *client = host;
    bool was_busy = link_begin_callback(client->link);
    client->on_event(client->context, event);
    link_end_callback(client->link, was_busy);
    link_run_deferred(client->link);
}

static void on_up(void *host)
{
    emit(host, &(struct actor_client_event){.type = ACTOR_CLIENT_UP});
}

static void on_down(void *host, const char *reason)
{
    emit(host, &(struct actor_client_event){.type = ACTOR_CLIENT_DOWN, .reason = reason});
}

static void on_proof(void *host, int64_t sent_ns)
{
    struct actor_client *client = host;
    client->proven_ns = sent_ns;
}

static void on_overrun(void *host, uint64_t count)
{
    (void)count;
    emit(host, &(struct actor_client_event){.type = ACTOR_CLIENT_OVERRUN});
}

// The link has already logged what the broker supports.
static void on_log(void *host, int level, const char *line)
{
    const struct actor_client *client = host;
    link_log(client->link, level <= ACTOR_LOG_WARNING ? ACTOR_LOG_WARNING : ACTOR_LOG_DEBUG,
             "connection %s: %s", client->id, line);
}

static void free_client(struct actor_client *client)
{
    for (char **filter = client->filters; *filter != NULL; filter++) {
        free(*filter);
    }
    free(client);
}

static void on_closed(void *host)
{
    struct actor_client *client = host;
    client->link->closing_members--;
    free_client(client);
}

// One failing connection is enough to find out when the broker is back.
static bool may_connect(void *host, char will[PLAIN_WILL_MAX])
{
    const struct actor_client *client = host;
    will[0] = '\0';
    return client->broker->is_up && link_is_open(client->link);
}

static int open_plain(struct actor_transport **connection,
                      const struct actor_transport_config *config, char *why, size_t why_size)
{
    const struct actor_client *client = config->host;
    const struct plain_config plain = {.filters = (const char *const *)client->filters,
                                       .first = client->broker->transport,
                                       .prepare = may_connect,
                                       .event = emit};
    struct actor_transport_config own = *config;
    own.client_id = client->id;
    return client->slot.info->plain->open(connection, &own, &plain, why, why_size);
}

static int open_client(struct actor_client *client, const char *suffix)
{
    static const struct actor_transport_host_ops host_ops = {.up = on_up,
                                                             .down = on_down,
                                                             .proof = on_proof,
                                                             .overrun = on_overrun,
                                                             .closed = on_closed,
                                                             .log = on_log};
    struct actor_link *link = client->link;
    const struct transport_slot *broker = client->broker;
    const struct actor_transport_config common = {.loop = &link->loop,
                                                  .host_ops = &host_ops,
                                                  .host = client,
                                                  .name = link->config.name,
                                                  .prefix = link->config.prefix,
                                                  .keepalive_ns = link->config.keepalive_ns};
    char cause[ERROR_MESSAGE_MAX];
    if (broker->settings->client_id[0] != '\0') {
        snprintf(client->id, sizeof client->id, "%s-%.16s", broker->settings->client_id, suffix);
    } else {
        snprintf(client->id, sizeof client->id, "actord-%.64s-%016" PRIx64 "-%.16s",
                 link->config.name, link->nonce, suffix);
    }
    struct actor_transport_ops opener = *broker->ops;
    opener.open = open_plain;
    client->slot =
        (struct transport_slot){.settings = broker->settings, .ops = &opener, .info = broker->info};
    int error = transport_slot_open(&client->slot, &common, cause, sizeof cause);
    client->slot.ops = broker->ops;
    if (error != ACTOR_OK) {
        link_log(link, ACTOR_LOG_ERROR, "cannot open the connection %s: %s", client->id, cause);
    }
    return error;
}

static const struct transport_slot *find_broker(const struct actor_link *link)
{
    for (unsigned i = 0; i < link->config.transport_count; i++) {
        if (link->slots[i].info != NULL && link->slots[i].info->plain != NULL) {
            return &link->slots[i];
        }
    }
    return NULL;
}

static struct actor_client *make_client(const char *const *filters)
{
    size_t count = 0;
    while (filters[count] != NULL) {
        count++;
    }
    struct actor_client *client = calloc(1, sizeof *client + (count + 1) * sizeof *filters);
    for (size_t i = 0; client != NULL && i < count; i++) {
        client->filters[i] = strdup(filters[i]);
        if (client->filters[i] == NULL) {
            free_client(client);
            return NULL;
        }
    }
    return client;
}

int actor_client_new(struct actor_client **client, struct actor_link *link, const char *suffix,
                     const char *const *filters, actor_client_fn *on_event, void *context)
{
    if (client == NULL || link == NULL || suffix == NULL || filters == NULL || on_event == NULL) {
        return ACTOR_EINVAL;
    }
    *client = NULL;
    if (suffix[0] == '\0' || strlen(suffix) > SUFFIX_MAX) {
        return ACTOR_EINVAL;
    }
    LINK_LOCK_SCOPE(link);
    const struct transport_slot *broker = find_broker(link);
    if (broker == NULL) {
        return ACTOR_EUNSUPPORTED;
    }
    struct actor_client *made = make_client(filters);
    if (made == NULL) {
        return ACTOR_ENOMEM;
    }
    made->link = link;
    made->broker = broker;
    made->on_event = on_event;
    made->context = context;
    int error = open_client(made, suffix);
    if (error != ACTOR_OK) {
        free_client(made);
        return error;
    }
    transport_slot_set_pace(&made->slot, &link->config, false);
    actor_link_test_login(link);
    LIST_INSERT_HEAD(&link->clients, &made->slot, entry);
    link_wake(link);
    *client = made;
    return ACTOR_OK;
}

void client_serve_watches(struct actor_client *client)
{
    LINK_LOCK_SCOPE(client->link);
    client->slot.info->plain->take_large_packets(client->slot.transport);
    transport_slot_set_pace(&client->slot, &client->link->config, true);
}

void client_excuse_loss(struct actor_client *client)
{
    LINK_LOCK_SCOPE(client->link);
    client->slot.info->plain->excuse_loss(client->slot.transport);
}

int actor_client_publish(struct actor_client *client, const char *topic, const void *payload,
                         size_t len, unsigned flags)
{
    if (client == NULL || topic == NULL || (payload == NULL && len > 0)) {
        return ACTOR_EINVAL;
    }
    LINK_LOCK_SCOPE(client->link);
    link_wake(held);
    return client->slot.info->plain->publish(client->slot.transport, topic, payload, len, flags, 0);
}

static int set_filter(struct actor_client *client, const char *filter, bool is_wanted)
{
    if (client == NULL || filter == NULL || filter[0] == '\0') {
        return ACTOR_EINVAL;
    }
    LINK_LOCK_SCOPE(client->link);
    link_wake(held);
    return client->slot.info->plain->set_filter(client->slot.transport, filter, is_wanted);
}

int actor_client_subscribe(struct actor_client *client, const char *filter)
{
    return set_filter(client, filter, true);
}

int actor_client_unsubscribe(struct actor_client *client, const char *filter)
{
    return set_filter(client, filter, false);
}

void actor_client_set_timeout(struct actor_client *client, int64_t timeout_ns)
{
    if (client != NULL && timeout_ns >= 0) {
        LINK_LOCK_SCOPE(client->link);
        client->slot.info->plain->set_timeout(client->slot.transport, timeout_ns);
    }
}

unsigned actor_client_unacked(const struct actor_client *client)
{
    if (client == NULL) {
        return 0;
    }
    LINK_LOCK_SCOPE(client->link);
    return client->slot.info->plain->unacked(client->slot.transport);
}

bool actor_client_is_behind(const struct actor_client *client)
{
    if (client == NULL) {
        return false;
    }
    LINK_LOCK_SCOPE(client->link);
    return client->slot.info->plain->is_behind(client->slot.transport);
}

void actor_client_prove(struct actor_client *client)
{
    if (client != NULL) {
        LINK_LOCK_SCOPE(client->link);
        client->slot.info->plain->prove(client->slot.transport);
        link_wake(held);
    }
}

int64_t actor_client_proven(const struct actor_client *client)
{
    if (client == NULL) {
        return 0;
    }
    LINK_LOCK_SCOPE(client->link);
    return client->proven_ns;
}

void actor_client_free(struct actor_client *client)
{
    if (client != NULL) {
        LINK_LOCK_SCOPE(client->link);
        traffic_collect(held, &client->slot, client->slot.info->count_bytes);
        LIST_REMOVE(&client->slot, entry);
        held->closing_members++;
        client->slot.ops->close(client->slot.transport, true);
        link_wake(held);
    }
}
