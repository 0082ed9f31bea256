// SPDX-License-Identifier: MIT
#include "stale_records.h"
#include "context.h"

#include <jansson.h>
#include <stdio.h>
#include <sys/param.h>

enum { UNASKED = 0, UNDELIVERED = -1 }; // instead of a suspect's time
enum { SUSPECTS_MAX = 4096, SWEEPS_PER_TIMEOUT = 4, JITTER_PER_SUSPECT_MS = 60, SPARE_GAPS = 4 };
enum { ACK_MS = 500 }; // after a slower acknowledgement, an answer may be delayed too

// Returns a time after a question by which each group has asked again, or has expired the node. It
// also outlasts the keepalive, for which a disconnected leader may act. `keepalive_ns` is that of
// the asked node, or 0.
static int64_t timeout_ns(const struct actor_link *link, int64_t keepalive_ns)
{
    int64_t gap_ns = 0;
    for (const struct link_group *group = link->group_table.first; group != NULL;
         group = group->next) {
        gap_ns = MAX(gap_ns, group->ops->gap_ns(group));
    }
    return MAX(link->config.keepalive_ns, keepalive_ns) + NS_PER_S + SPARE_GAPS * gap_ns;
}

// A record is left to the members of its groups, since only they know the timing.
static bool shares_group(const struct actor_link *link, const char *name)
{
    json_t *about = peers_get_metadata(&link->peers, name);
    bool is_shared = announce_shares_group(link, about);
    json_decref(about);
    return is_shared;
}

static void delete_record(struct actor_link *link, const char *name)
{
    char topic[sizeof link->config.prefix + sizeof "/@/" + NAME_MAX_BYTES];
    snprintf(topic, sizeof topic, "%s/@/%s", link->config.prefix, name);
    link_log(link, ACTOR_LOG_NOTICE,
             "clearing the stale retained presence message of %s, which does not respond", name);
    link->ops->publish(link->transport, topic, "", 0, true);
    stale_records_remove(link, name);
}

static void sweep(uv_timer_t *timer)
{
    struct actor_link *link = timer->data;
    struct question question = {0};
    int64_t now_ns = clock_boottime_ns();
    bool is_prompt = link->ack_received_ns - link->acked_ns < ACK_MS * NS_PER_MS, needs_ack = false;
    const char *name;
    json_t *asked;
    void *next;
    link->stale_records.has_begun = true;
    if (link->state != LINK_UP || json_object_size(link->stale_records.suspects) == 0) {
        uv_timer_stop(timer);
        return;
    }
    json_object_foreach_safe(link->stale_records.suspects, next, name, asked)
    {
        int64_t asked_ns = json_integer_value(asked);
        int64_t wait_ns = timeout_ns(link, peers_keepalive_s(&link->peers, name) * NS_PER_S);
        enum standing standing = peer_query_standing(link, name);
        if (standing == STANDING_ALIVE || asked_ns == UNDELIVERED || !shares_group(link, name)) {
            stale_records_remove(link, name);
        } else if (asked_ns == UNASKED) {
            // A node that a group knows is that group's to ask.
            if (standing == STANDING_NONE && question.count < QUESTION_NAMES_MAX) {
                question.names[question.count++] = name_of(name);
                json_integer_set(asked, UNDELIVERED);
            }
        } else if (is_prompt && link->acked_ns >= asked_ns + wait_ns) {
            delete_record(link, name);
        } else if (now_ns >= asked_ns + wait_ns) {
            needs_ack = true;
        }
    }
    peer_query_ask(link, &question);
    if (needs_ack) {
        link->ops->prove(link->transport);
    }
}

void stale_records_add(void *host, const char *name)
{
    struct stale_records *self = &((struct actor_link *)host)->stale_records;
    if (!self->has_begun && json_object_size(self->suspects) < SUSPECTS_MAX) {
        json_object_set_new(self->suspects, name, json_integer(UNASKED));
    }
}

void stale_records_remove(struct actor_link *link, const char *name)
{
    json_object_del(link->stale_records.suspects, name);
}

void stale_records_asked(struct actor_link *link, const char *name)
{
    json_integer_set(json_object_get(link->stale_records.suspects, name), clock_boottime_ns());
}

// One node's question serves all, so the nodes of a crowd begin at different times.
void stale_records_link_up(struct actor_link *link)
{
    struct stale_records *self = &link->stale_records;
    if (!peer_query_has_topic(link)) {
        return;
    }
    uint64_t wait_ms = (uint64_t)(timeout_ns(link, 0) / NS_PER_MS);
    uint64_t jitter_ms = 1 + json_object_size(self->suspects) * JITTER_PER_SUSPECT_MS;
    uv_timer_start(&self->timer, sweep, wait_ms + link_random(link) % jitter_ms,
                   wait_ms / SWEEPS_PER_TIMEOUT + jitter_ms);
}

void stale_records_link_down(struct actor_link *link)
{
    uv_timer_stop(&link->stale_records.timer);
    json_object_clear(link->stale_records.suspects);
    link->stale_records.has_begun = false;
}

void stale_records_open(struct actor_link *link)
{
    uv_timer_init(&link->loop, &link->stale_records.timer);
    link->stale_records.timer.data = link;
    link->stale_records.suspects = json_object();
}

void stale_records_close(struct actor_link *link)
{
    uv_close((uv_handle_t *)&link->stale_records.timer, NULL);
    json_decref(link->stale_records.suspects);
}
