// SPDX-License-Identifier: MIT
// Publishes, renews and clears the retained topics of a group.
#include "retained.h"

#include "daemon/agent/role_state.h"
#include "os/clock.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    EARLY_MS = 150, // a message is renewed this long before the broker expires it
    LIFE_MIN_MS = 1000 + 2 * EARLY_MS,
};

void retained_init(struct retained_topics *kept, struct actor_link *link, const char *group,
                   int64_t drain_ns)
{
    const char *prefix = actor_link_prefix(link);
    *kept = (struct retained_topics){.link = link, .drain_ns = drain_ns, .renew_ns = INT64_MAX};
    snprintf(kept->leader_topic, TOPIC_MAX, "%s/%s/leader", prefix, group);
    snprintf(kept->roster_topic, TOPIC_MAX, "%s/%s/roster", prefix, group);
    snprintf(kept->steady_topic, TOPIC_MAX, "%s/%s/steady", prefix, group);
}

void retained_forget_roster(struct retained_topics *kept)
{
    json_decref(kept->roster);
    kept->roster = NULL;
}

// --- Expiry --------------------------------------------------------------------------------------

// Brokers expire messages at whole seconds of their clock. Returns the expiry interval that ends at
// the last such second within `life_ms`, but at least 1.
static int64_t seconds_within(int64_t time_ms, int64_t life_ms)
{
    int64_t seconds = (time_ms + life_ms) / 1000 - time_ms / 1000;
    return seconds > 0 ? seconds : 1;
}

// Adds `until` and `for` to the object, publishes it with an expiry of `keep_s`, and frees it.
static void publish(struct retained_topics *kept, const char *topic, json_t *object,
                    struct retained_now now, int64_t for_ns, int64_t keep_s)
{
    int64_t for_ms = for_ns / NS_PER_MS;
    json_object_set_new(object, "until", json_string(utc_text(now.time_ms + for_ms).text));
    json_object_set_new(object, "for", json_real((double)for_ms / 1000));
    char *text = json_dumps(object, JSON_REAL_PRECISION(6));
    if (text != NULL) {
        actor_link_keep(kept->link, topic, text, strlen(text), keep_s * 1000 * NS_PER_MS);
    }
    free(text);
    json_decref(object);
}

static struct retained_now time_of(const struct actor_event *event)
{
    return (struct retained_now){.time_ms = event->time_ms, .mono_ns = event->mono_ns};
}

static void clear(struct retained_topics *kept, const char *topic)
{
    actor_link_publish(kept->link, topic, "", 0, true);
}

// --- Leaders -------------------------------------------------------------------------------------

// The message expires within a cycle and a gap. If the broker's whole seconds make the message
// expire before the turn ends, another renewal is scheduled.
void retained_renew(struct retained_topics *kept, struct retained_now now)
{
    int64_t life_ms = (kept->cycle_ns + kept->gap_ns) / NS_PER_MS;
    life_ms = life_ms > LIFE_MIN_MS ? life_ms : LIFE_MIN_MS;
    int64_t keep_s = seconds_within(now.time_ms, life_ms);
    int64_t kept_ms = (now.time_ms / 1000 + keep_s) * 1000 - now.time_ms;
    kept->renew_ns = now.mono_ns + (kept_ms - EARLY_MS) * NS_PER_MS;
    if (kept->renew_ns >= kept->leads_until_ns) {
        kept->renew_ns = INT64_MAX;
    }
    if (now.mono_ns < kept->leads_until_ns) {
        publish(kept, kept->leader_topic,
                json_pack("{s:s, s:I, s:s}", "node", actor_link_name(kept->link), "slot",
                          (json_int_t)kept->slot, "since", utc_text(kept->leads_since_ms).text),
                now, kept->leads_until_ns - now.mono_ns, keep_s);
    }
}

static void note_turn(struct retained_topics *kept, const struct actor_event *event)
{
    if (kept->leads_since_ms == 0) {
        kept->leads_since_ms = event->time_ms;
    }
    kept->slot = event->slot;
    kept->leads_until_ns = event->until_ns;
    retained_renew(kept, time_of(event));
}

// Published with every heartbeat: `until` is at most a lease ahead, and must neither pass while the
// leader lives nor promise more than the lease does.
static void publish_steady(struct retained_topics *kept, const struct actor_event *event)
{
    if (kept->steady_since_ms == 0) {
        kept->steady_since_ms = event->time_ms;
    }
    int64_t for_ns = event->until_ns - event->mono_ns;
    publish(kept, kept->steady_topic,
            json_pack("{s:s, s:I, s:s}", "node", event->node, "epoch", (json_int_t)event->epoch,
                      "since", utc_text(kept->steady_since_ms).text),
            time_of(event), for_ns, seconds_within(event->time_ms, for_ns / NS_PER_MS + 1000));
}

static void end_steady(struct retained_topics *kept, const struct actor_event *event)
{
    kept->steady_since_ms = 0;
    if (strcmp(event->reason, "disabled") == 0) {
        clear(kept, kept->steady_topic);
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

// Each turn renews the roster. The lifetime allows for a missed turn followed by a late turn.
static void publish_roster(struct retained_topics *kept, const struct actor_event *event,
                           json_t *roster, int64_t more_ns)
{
    int64_t life_ns = 3 * kept->cycle_ns + more_ns;
    publish(kept, kept->roster_topic, roster, time_of(event), life_ns - kept->gap_ns,
            seconds_within(event->time_ms, life_ns / NS_PER_MS));
}

// The last turn holder republishes the roster, because its view is the most recent.
static void renew_roster(struct retained_topics *kept, const struct actor_event *event)
{
    if (kept->roster != NULL) {
        publish_roster(kept, event, json_copy(kept->roster), 0);
    }
}

static void note_settled(struct retained_topics *kept, const struct actor_event *event)
{
    retained_forget_roster(kept);
    if (event->type == ACTOR_EVENT_SETTLED) {
        kept->roster = roster_of(event, true);
    }
}

// --- Events --------------------------------------------------------------------------------------

static void on_own_end(struct retained_topics *kept, const struct actor_event *event)
{
    kept->leads_since_ms = 0;
    kept->renew_ns = INT64_MAX;
    if (event->type == ACTOR_EVENT_UNTAG && strcmp(event->reason, "end") == 0) {
        renew_roster(kept, event);
    }
}

// A restarted broker may have lost the retained messages.
static void on_link_up(struct retained_topics *kept, const struct actor_event *event)
{
    if (kept->leads_since_ms != 0 && event->mono_ns < kept->leads_until_ns) {
        retained_renew(kept, time_of(event));
        renew_roster(kept, event);
    }
}

void retained_event(struct retained_topics *kept, const struct actor_event *event)
{
    if (event->type == ACTOR_EVENT_SETUP) {
        kept->cycle_ns = event->cycle_ns;
        kept->gap_ns = event->gap_ns;
    } else if (event->type == ACTOR_EVENT_LINK_UP) {
        on_link_up(kept, event);
    } else if (event->type == ACTOR_EVENT_TAG) {
        note_turn(kept, event);
    } else if (event->type == ACTOR_EVENT_RENEW) {
        note_turn(kept, event);
        if (!event_is_renewal(event)) {
            renew_roster(kept, event);
        }
    } else if (event->type == ACTOR_EVENT_UNTAG || event->type == ACTOR_EVENT_DETAG) {
        on_own_end(kept, event);
    } else if (event->type == ACTOR_EVENT_STEADY) {
        publish_steady(kept, event);
    } else if (event->type == ACTOR_EVENT_UNSTEADY) {
        end_steady(kept, event);
    } else if (event->type == ACTOR_EVENT_SETTLED || event->type == ACTOR_EVENT_SETTLING) {
        note_settled(kept, event);
    } else if (event->type == ACTOR_EVENT_ROSTER) {
        publish_roster(kept, event, roster_of(event, event->settled),
                       event->settled ? 0 : kept->drain_ns);
    }
}

void retained_clear_leader(struct retained_topics *kept)
{
    clear(kept, kept->leader_topic);
}

void retained_clear(struct retained_topics *kept)
{
    clear(kept, kept->leader_topic);
    clear(kept, kept->roster_topic);
    clear(kept, kept->steady_topic);
}

void retained_leave(struct retained_topics *kept)
{
    kept->renew_ns = INT64_MAX;
    if (kept->steady_since_ms != 0) {
        clear(kept, kept->steady_topic);
    }
    retained_forget_roster(kept);
}
