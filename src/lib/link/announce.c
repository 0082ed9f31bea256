// SPDX-License-Identifier: MIT
// Announces this node's metadata, through the transport or in packets of the groups.
#include "announce.h"
#include "base/format/plain_record.h"
#include "context.h"

#include <errno.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

// --- Announcements in packets (S6) ---------------------------------------------------------------

// Each announcement is sent three times in case of packet loss, or once on an encrypted link whose
// server acknowledges packets.
enum { SEND_COUNT = 3, INTERVAL_MS = 700, SPREAD_MS = 1000 };

static void on_timer(uv_timer_t *timer)
{
    struct actor_link *link = timer->data;
    if (--link->announcer.left > 0) {
        uv_timer_start(timer, on_timer, INTERVAL_MS, 0);
    }
    for (struct link_group *handle = link->group_table.first;
         handle != NULL && link->state == LINK_UP; handle = handle->next) {
        handle->ops->announce(handle, link->peers.announced);
    }
}

static void schedule_packets(struct announcer *announcer, int count, uint64_t delay_ms)
{
    announcer->left = count;
    uv_timer_start(&announcer->timer, on_timer, delay_ms, 0);
}

static int send_count(const struct actor_link *link)
{
    return link->seal != NULL && link->ops->proves ? 1 : SEND_COUNT;
}

void announce_to_newcomer(struct actor_link *link)
{
    if (link->announces_in_packets) {
        uint32_t delay_ms = link_random(link) % SPREAD_MS;
        if (!uv_is_active((uv_handle_t *)&link->announcer.timer)) {
            schedule_packets(&link->announcer, 1, delay_ms);
        }
    }
}

char *announce_fit(struct actor_link *link, size_t max)
{
    int labels_cut = 0;
    char *text = peers_fit_announcement(&link->peers, max, &labels_cut);
    if (labels_cut > 0 && !link->announcer.has_cut_labels) {
        link->announcer.has_cut_labels = true;
        link_log(link, ACTOR_LOG_WARNING,
                 "an encrypted packet of this transport has no room for the last %d of this "
                 "node's labels; shorten the labels",
                 labels_cut);
    }
    return text;
}

// --- Announcing ----------------------------------------------------------------------------------

// The transport needs a record to report this node's departure, but does not encrypt it.
static int announce_plain_part(struct actor_link *link, const char *about)
{
    char *record = plain_record(about);
    if (record == NULL) {
        return -ENOMEM;
    }
    int error = link->ops->announce(link->transport, record);
    free(record);

    // The packets omit what does not fit, and the user must learn of that.
    if (error == 0 && strlen(about) > MESSAGE_MAX_BYTES) {
        return -EMSGSIZE;
    }
    return error;
}

int announce_publish(void *context, const char *about)
{
    struct actor_link *link = context;
    if (link->config.announced != NULL) {
        link->config.announced(link->config.announced_context, about);
    }
    if (link->announces_in_packets) {
        schedule_packets(&link->announcer, send_count(link), 0);
    }

    if (link->ops->announce == NULL) {
        return 0;
    }
    if (link->seal != NULL || link->config.limits_record) {
        return announce_plain_part(link, about);
    }
    return link->ops->announce(link->transport, about);
}

static json_t *groups_of(const struct actor_link *link)
{
    json_t *list = json_array();
    for (const struct link_group *handle = link->group_table.first; handle != NULL;
         handle = handle->next) {
        if (!handle->is_name_taken) {
            json_array_append_new(list, json_string(handle->group));
        }
    }
    return list;
}

typedef uint32_t group_number_fn(const struct link_group *handle);

static uint32_t lease_of(const struct link_group *handle)
{
    return handle->stated_lease_ms;
}

static uint32_t uses_turns(const struct link_group *handle)
{
    return handle->peer_flags >> PEER_USES_TURNS & 1;
}

static uint32_t spares_turns(const struct link_group *handle)
{
    return handle->peer_flags >> PEER_SPARES_TURNS & 1;
}

// Returns a number for each of groups_of(), without trailing zeros, or NULL if all are zero.
static json_t *numbers_of(const struct actor_link *link, group_number_fn *number_of)
{
    json_t *list = NULL;
    size_t position = 0;
    for (const struct link_group *handle = link->group_table.first; handle != NULL;
         handle = handle->next) {
        if (handle->is_name_taken) {
            continue;
        }
        position++;
        if (number_of(handle) == 0) {
            continue;
        }

        if (list == NULL) {
            list = json_array();
        }
        for (size_t i = json_array_size(list) + 1; i < position; i++) {
            json_array_append_new(list, json_integer(0));
        }
        json_array_append_new(list, json_integer(number_of(handle)));
    }
    return list;
}

// Like numbers_of(), but true if all groups have the flag. A record must fit however many there
// are.
static json_t *flags_of(const struct actor_link *link, group_number_fn *flag_of)
{
    for (const struct link_group *handle = link->group_table.first; handle != NULL;
         handle = handle->next) {
        if (flag_of(handle) == 0) {
            return numbers_of(link, flag_of);
        }
    }
    return link->group_table.count > 0 ? json_true() : NULL;
}

bool announce_shares_group(const struct actor_link *link, const json_t *about)
{
    const json_t *group;
    size_t i;
    json_array_foreach(json_object_get(about, "groups"), i, group)
    {
        if (json_is_string(group) &&
            group_table_find(&link->group_table, json_string_value(group)) != NULL) {
            return true;
        }
    }
    return false;
}

static void log_unannounced(const struct actor_link *link, int error)
{
    if (error == -EMSGSIZE) {
        link_log(
            link, ACTOR_LOG_WARNING,
            "this node cannot be announced: its groups, addresses and tags take %zu bytes, and "
            "4096 are allowed",
            strlen(link->peers.announced));
    } else if (error != 0) {
        link_log(link, ACTOR_LOG_WARNING, "this node cannot be announced: %s", strerror(-error));
    }
}

void announce_node(struct actor_link *link)
{
    link->announcer.is_pending = false;
    if (link_is_open(link)) {
        const struct peers_groups groups = {.names = groups_of(link),
                                            .leases = numbers_of(link, lease_of),
                                            .turns = flags_of(link, uses_turns),
                                            .spare = flags_of(link, spares_turns)};
        int error = peers_announce(&link->peers, link->nonce, groups);
        if (!link->announcer.has_failed) {
            log_unannounced(link, error);
        }
        link->announcer.has_failed = error != 0;
    }
}

void announce_soon(struct actor_link *link)
{
    link->announcer.is_pending = true;
    uv_async_send(&link->wakeup);
}

void announce_link_up(struct actor_link *link)
{
    announce_node(link); // the local address may have changed with the route to the server
    if (link->announces_in_packets) {
        schedule_packets(&link->announcer, send_count(link), 0);
    }
}

void announce_open(struct actor_link *link)
{
    uv_timer_init(&link->loop, &link->announcer.timer);
    link->announcer.timer.data = link;
}

void announce_close(struct actor_link *link)
{
    uv_close((uv_handle_t *)&link->announcer.timer, NULL);
}
