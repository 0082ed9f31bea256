// SPDX-License-Identifier: MIT
// Publishes, renews and clears the retained topics of a group.
#include "retained.h"

#include "asyncactor/sharding.h"
#include "base/os/clock.h"
#include "daemon/agent/role_state.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

enum {
    EARLY_MS = 150,    // a message is renewed this long before the broker expires it
    ROSTER_CYCLES = 3, // the lifetime of a member list
    REPEAT_MAX_MS = 2000,
    TTL_MIN_MS = 1000 + 2 * EARLY_MS,
};

void retained_init(struct retained_topics *topics, struct actor_link *link, const char *group,
                   int64_t drain_ns)
{
    const char *prefix = actor_link_prefix(link);
    *topics = (struct retained_topics){.link = link, .drain_ns = drain_ns, .renew_ns = INT64_MAX};
    snprintf(topics->leader_topic, TOPIC_MAX, "%s/%s/leader", prefix, group);
    snprintf(topics->roster_topic, TOPIC_MAX, "%s/%s/roster", prefix, group);
    snprintf(topics->steady_topic, TOPIC_MAX, "%s/%s/steady", prefix, group);
    snprintf(topics->shards_topic, TOPIC_MAX, "%s/%s/shards/%s", prefix, group,
             actor_link_name(link));
}

void retained_forget_roster(struct retained_topics *topics)
{
    json_decref(topics->roster);
    topics->roster = NULL;
}

// --- Expiry --------------------------------------------------------------------------------------

// Returns the MQTT expiry interval, in seconds, for a message that is published at `time_ms` and
// must expire within `ttl_ms`. Brokers expire messages at whole seconds of their clock, so the end
// is rounded down to one. The result is at least 1.
static int64_t seconds_within(int64_t time_ms, int64_t ttl_ms)
{
    int64_t seconds = (time_ms + ttl_ms) / 1000 - time_ms / 1000;
    return seconds > 0 ? seconds : 1;
}

// Heartbeats come at least twice in a lease, so the first one after two fifths of it is in time.
// With the default lease, that is after more than a second.
int64_t retained_repeat_time(int64_t now_ns, int64_t until_ns)
{
    int64_t wait_ns = (until_ns - now_ns) * 2 / 5, max_ns = REPEAT_MAX_MS * NS_PER_MS;
    return now_ns + (wait_ns < max_ns ? wait_ns : max_ns);
}

// Publishes `object` as a retained message with an MQTT expiry of `expiry_s`, and frees it. Adds
// its validity, `for_ns`, as an end time (key "until") and as a duration (key "for").
static void publish(struct retained_topics *topics, const char *topic, json_t *object,
                    struct retained_now now, int64_t for_ns, int64_t expiry_s)
{
    int64_t for_ms = for_ns / NS_PER_MS;
    json_object_set_new(object, "until", json_string(utc_text(now.time_ms + for_ms).text));
    json_object_set_new(object, "for", json_real((double)for_ms / 1000));
    char *text = json_dumps(object, JSON_REAL_PRECISION(6));
    if (text != NULL) {
        actor_link_keep(topics->link, topic, text, strlen(text), expiry_s * 1000 * NS_PER_MS);
    }
    free(text);
    json_decref(object);
}

static struct retained_now time_of(const struct actor_event *event)
{
    return (struct retained_now){.time_ms = event->time_ms, .mono_ns = event->mono_ns};
}

static void clear(struct retained_topics *topics, const char *topic)
{
    actor_link_publish(topics->link, topic, "", 0, true);
}

// --- Shards --------------------------------------------------------------------------------------

struct own_shards {
    const struct actor *actor;
    json_t *names;
};

static void add_if_own(void *context, uint32_t shard, const char *name, const char *owner)
{
    const struct own_shards *own = context;
    if (owner != NULL && actor_shard_until(own->actor, shard) != 0) {
        json_array_append_new(own->names, json_string(name));
    }
}

void retained_shards(struct retained_topics *topics, const struct actor *actor,
                     const struct actor_event *event)
{
    topics->shards_due_ns = event->shard != NULL ? 0 : topics->shards_due_ns;
    if (event->type != ACTOR_EVENT_SHARDS || event->mono_ns < topics->shards_due_ns) {
        return;
    }
    topics->shards_due_ns = event->mono_ns + topics->cycle_ns;
    if (event->owned > 0) {
        struct own_shards own = {actor, json_array()};
        int64_t for_ns = topics->cycle_ns + 2 * topics->gap_ns;
        actor_shard_owners(actor, add_if_own, &own);
        publish(topics, topics->shards_topic,
                json_pack("{s:s, s:o}", "node", event->node, "shards", own.names), time_of(event),
                for_ns, for_ns / NS_PER_S + 2);
    } else if (topics->has_shards) {
        clear(topics, topics->shards_topic);
    }
    topics->has_shards = event->owned > 0;
}

// --- Leaders -------------------------------------------------------------------------------------

// Publishes this node as the turn holder, with a lifetime of at most one cycle plus one gap. The
// broker rounds the expiry to whole seconds; if the message would then expire while this node still
// holds the turn, another renewal is scheduled.
void retained_renew(struct retained_topics *topics, struct retained_now now)
{
    int64_t ttl_ms = (topics->cycle_ns + topics->gap_ns) / NS_PER_MS;
    ttl_ms = ttl_ms > TTL_MIN_MS ? ttl_ms : TTL_MIN_MS;
    int64_t expiry_s = seconds_within(now.time_ms, ttl_ms);
    int64_t expiry_ms = (now.time_ms / 1000 + expiry_s) * 1000 - now.time_ms;
    topics->renew_ns = now.mono_ns + (expiry_ms - EARLY_MS) * NS_PER_MS;
    if (topics->renew_ns >= topics->leads_until_ns) {
        topics->renew_ns = INT64_MAX;
    }
    if (now.mono_ns < topics->leads_until_ns) {
        topics->repeat_ns = retained_repeat_time(now.mono_ns, topics->leads_until_ns);
        publish(topics, topics->leader_topic,
                json_pack("{s:s, s:I, s:s}", "node", actor_link_name(topics->link), "slot",
                          (json_int_t)topics->slot, "since", utc_text(topics->leads_since_ms).text),
                now, topics->leads_until_ns - now.mono_ns, expiry_s);
    }
}

static void on_turn(struct retained_topics *topics, const struct actor_event *event)
{
    if (topics->leads_since_ms == 0) {
        topics->leads_since_ms = event->time_ms;
    }
    bool may_wait = event_is_renewal(event) && event->mono_ns < topics->repeat_ns &&
                    event->until_ns >= topics->leads_until_ns;
    topics->slot = event->slot;
    topics->leads_until_ns = event->until_ns;
    if (!may_wait) {
        retained_renew(topics, time_of(event));
    } else if (topics->repeat_ns < topics->renew_ns) {
        topics->renew_ns = topics->repeat_ns; // this may be the turn's last renewal
    }
}

// Publishes this node as the steady leader. This is repeated with the heartbeats, because the
// message's end time ("until") must stay in the future while the leader lives, but must not lie
// beyond the end of the lease.
static void publish_steady(struct retained_topics *topics, const struct actor_event *event)
{
    if (topics->steady_since_ms == 0) {
        topics->steady_since_ms = event->time_ms;
    }
    int64_t for_ns = event->until_ns - event->mono_ns;
    publish(topics, topics->steady_topic,
            json_pack("{s:s, s:I, s:s}", "node", event->node, "epoch", (json_int_t)event->epoch,
                      "since", utc_text(topics->steady_since_ms).text),
            time_of(event), for_ns, seconds_within(event->time_ms, for_ns / NS_PER_MS + 1000));
}

static void end_steady(struct retained_topics *topics, const struct actor_event *event)
{
    topics->steady_since_ms = 0;
    if (strcmp(event->reason, "disabled") == 0) {
        clear(topics, topics->steady_topic);
    }
}

// --- Roster --------------------------------------------------------------------------------------

static json_t *roster_of(const struct actor_event *event, bool settled)
{
    json_t *members = json_array();
    for (size_t i = 0; i < event->roster.count; i++) {
        json_array_append_new(members, json_pack("{s:s, s:I}", "node", event->roster.names[i],
                                                 "index", (json_int_t)i + 1));
    }
    return json_pack("{s:I, s:b, s:o}", "view", (json_int_t)event->view, "settled", settled,
                     "members", members);
}

// Publishes the member list, which is normally republished once per leader rotation. It expires
// after three rotation periods plus `more_ns`, which tolerates one missed rotation followed by a
// late one.
static void publish_roster(struct retained_topics *topics, struct retained_now now, json_t *roster,
                           int64_t more_ns)
{
    int64_t ttl_ns = ROSTER_CYCLES * topics->cycle_ns + more_ns;
    topics->roster_ns = now.mono_ns + ROSTER_CYCLES * topics->cycle_ns / 2;
    publish(topics, topics->roster_topic, roster, now, ttl_ns - topics->gap_ns,
            seconds_within(now.time_ms, ttl_ns / NS_PER_MS));
}

// Republishes the member list. The latest turn holder does this, because it has the most recent
// list.
static void renew_roster(struct retained_topics *topics, const struct actor_event *event)
{
    if (topics->roster != NULL) {
        publish_roster(topics, time_of(event), json_copy(topics->roster), 0);
    }
}

static void add_member(void *members, const char *name, uint32_t index)
{
    (void)index;
    json_array_append_new(members, json_pack("{s:s, s:I}", "node", name, "index",
                                             (json_int_t)json_array_size(members) + 1));
}

// Only the turn holder knows the order of a list that has not settled.
void retained_keep_roster(struct retained_topics *topics, const struct actor *actor,
                          struct retained_now now)
{
    json_t *roster = json_copy(topics->roster);
    if (roster == NULL) {
        json_t *members = json_array();
        actor_members(actor, add_member, members);
        roster = json_pack("{s:I, s:b, s:o}", "view", (json_int_t)topics->view, "settled", false,
                           "members", members);
    }
    publish_roster(topics, now, roster, 0);
}

// A changed list waits for a gap, which collects a burst of changes. A restarted broker may have
// lost the list, and gets it at once.
static void schedule_roster(struct retained_topics *topics, const struct actor_event *event)
{
    const uint64_t changes = 1U << ACTOR_EVENT_JOIN | 1U << ACTOR_EVENT_LEAVE |
                             1U << ACTOR_EVENT_SETTLED | 1U << ACTOR_EVENT_SETTLING;
    if (event->type == ACTOR_EVENT_LINK_UP || event->type == ACTOR_EVENT_TRANSPORT_UP) {
        topics->roster_ns = event->mono_ns;
    } else if ((changes >> event->type & 1) != 0) {
        topics->roster_ns = MIN(topics->roster_ns, event->mono_ns + topics->gap_ns);
    }
    if (event->type == ACTOR_EVENT_SETTLED || event->type == ACTOR_EVENT_ROSTER) {
        topics->view = (int64_t)event->view;
    }
}

static void on_settled(struct retained_topics *topics, const struct actor_event *event)
{
    retained_forget_roster(topics);
    if (event->type == ACTOR_EVENT_SETTLED) {
        topics->roster = roster_of(event, true);
    }
}

// --- Events --------------------------------------------------------------------------------------

static void on_own_end(struct retained_topics *topics, const struct actor_event *event)
{
    topics->leads_since_ms = 0;
    topics->renew_ns = INT64_MAX;
    if (event->type == ACTOR_EVENT_UNTAG && strcmp(event->reason, "end") == 0) {
        renew_roster(topics, event);
    }
}

// After a reconnect, the turn holder republishes its topics, because a restarted broker may have
// lost the retained messages.
static void on_link_up(struct retained_topics *topics, const struct actor_event *event)
{
    if (topics->leads_since_ms != 0 && event->mono_ns < topics->leads_until_ns) {
        retained_renew(topics, time_of(event));
        renew_roster(topics, event);
    }
}

void retained_event(struct retained_topics *topics, const struct actor_event *event)
{
    schedule_roster(topics, event);
    if (event->type == ACTOR_EVENT_SETUP) {
        topics->cycle_ns = event->cycle_ns;
        topics->gap_ns = event->gap_ns;
    } else if (event->type == ACTOR_EVENT_LINK_UP || event->type == ACTOR_EVENT_TRANSPORT_UP) {
        on_link_up(topics, event);
    } else if (event->type == ACTOR_EVENT_TAG) {
        on_turn(topics, event);
    } else if (event->type == ACTOR_EVENT_RENEW) {
        on_turn(topics, event);
        if (!event_is_renewal(event)) {
            renew_roster(topics, event);
        }
    } else if (event->type == ACTOR_EVENT_UNTAG || event->type == ACTOR_EVENT_DETAG) {
        on_own_end(topics, event);
    } else if (event->type == ACTOR_EVENT_STEADY) {
        publish_steady(topics, event);
    } else if (event->type == ACTOR_EVENT_UNSTEADY) {
        end_steady(topics, event);
    } else if (event->type == ACTOR_EVENT_SETTLED || event->type == ACTOR_EVENT_SETTLING) {
        on_settled(topics, event);
    } else if (event->type == ACTOR_EVENT_ROSTER) {
        publish_roster(topics, time_of(event), roster_of(event, event->settled),
                       event->settled ? 0 : topics->drain_ns);
    }
}

void retained_clear_leader(struct retained_topics *topics)
{
    clear(topics, topics->leader_topic);
}

void retained_clear(struct retained_topics *topics)
{
    clear(topics, topics->leader_topic);
    clear(topics, topics->roster_topic);
    clear(topics, topics->steady_topic);
}

void retained_leave(struct retained_topics *topics)
{
    topics->renew_ns = INT64_MAX;
    if (topics->steady_since_ms != 0) {
        clear(topics, topics->steady_topic);
    }
    retained_forget_roster(topics);
}
