// SPDX-License-Identifier: MIT
// Publishes events to MQTT topics: each node's events, and the retained state.
#include "daemon/agent/events_link.h"
#include "daemon/agent/module.h"
#include "daemon/agent/role_state.h"
#include "retained.h"

#include "base/os/clock.h"
#include "daemon/agent/uv_handle.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>
#include <uv.h>

struct publisher {
    struct actor_link *link;
    enum topics topics; // which events to publish; TOPICS_NONE if the transport has no topics
    bool has_left;      // this node has left the group, and no longer updates retained topics
    const struct agent_group *group;
    struct group_state *state;
    struct retained_topics retained;
    uv_timer_t timer;           // for the deadlines in `state` and `retained`
    int64_t steady_due_ns;      // a repeated heartbeat event of the leader is skipped until then
    int64_t steady_until_ns;    // `until` of the last published heartbeat event
    uint64_t steady_epoch;      // fencing token in the last published heartbeat event
    char node_topic[TOPIC_MAX]; // PREFIX/GROUP/event/NODE
};

struct publishers {
    struct events_link *events_link; // NULL: events are published over the main connection
    struct publisher *per_group[GROUPS_MAX];
};

static void publish(struct publisher *publisher, const char *topic, const char *json)
{
    if (publisher->topics != TOPICS_NONE) {
        int error = actor_link_publish(publisher->link, topic, json, strlen(json), false);
        publisher->topics = error == ACTOR_EUNSUPPORTED ? TOPICS_NONE : publisher->topics;
    }
}

// --- Retained state ------------------------------------------------------------------------------

static void on_timer(uv_timer_t *timer);

// One agent renews the member list. It does not while it is disconnected, or the group has no turn
// holder.
static int64_t roster_due_ns(const struct publisher *publisher)
{
    if (!publisher->group->writes_roster || publisher->has_left) {
        return GROUP_STATE_NEVER;
    }
    if (publisher->state->vacant_ns == GROUP_STATE_NEVER && !publisher->state->has_turn) {
        return GROUP_STATE_NEVER;
    }
    return publisher->retained.roster_ns;
}

static void set_timer(struct publisher *publisher)
{
    int64_t vacant_ns = publisher->has_left ? GROUP_STATE_NEVER : publisher->state->vacant_ns;
    int64_t renew_ns = MIN(publisher->retained.renew_ns, roster_due_ns(publisher));
    int64_t due_ns = vacant_ns < renew_ns ? vacant_ns : renew_ns;
    if (publisher->topics == TOPICS_NONE || due_ns == GROUP_STATE_NEVER) {
        uv_timer_stop(&publisher->timer);
    } else {
        int64_t left_ns = due_ns - clock_boottime_ns();
        uint64_t left_ms = left_ns < 0 ? 0 : (uint64_t)(left_ns / NS_PER_MS) + 1;
        uv_timer_start(&publisher->timer, on_timer, left_ms, 0);
    }
}

// Clears the retained topics when the group has had no turn holder for too long, since they then
// name nodes that have left. If the timer is late by more than a gap, this process was stalled and
// may have unread messages, so the timeout restarts instead.
static void on_vacant(struct publisher *publisher, int64_t late_ns)
{
    if (late_ns > publisher->state->gap_ns) {
        group_state_restart_timeout(publisher->state, clock_boottime_ns());
    } else {
        group_state_mark_vacant(publisher->state);
        retained_clear(&publisher->retained);
    }
}

static void on_timer(uv_timer_t *timer)
{
    struct publisher *publisher = timer->data;
    const struct retained_now now = {.time_ms = clock_realtime_ms(),
                                     .mono_ns = clock_boottime_ns()};
    if (now.mono_ns >= publisher->retained.renew_ns) {
        retained_renew(&publisher->retained, now);
    }
    if (now.mono_ns >= roster_due_ns(publisher)) {
        retained_keep_roster(&publisher->retained, publisher->group->actor, now);
    }
    if (now.mono_ns >= publisher->state->vacant_ns) {
        on_vacant(publisher, now.mono_ns - publisher->state->vacant_ns);
    }
    set_timer(publisher);
}

// --- Events --------------------------------------------------------------------------------------

// Returns whether to skip a repeated `steady` event, which the library emits with every heartbeat
// of the steady leader. The published events must cover all the time, so a repeat is skipped only
// while the last one has long to run. A Raft leader's lease is too short for that. After a connect,
// the broker may have lost the last one.
static bool skips_repeat(struct publisher *publisher, const struct actor_event *event)
{
    if (event->type == ACTOR_EVENT_UNSTEADY || event->type == ACTOR_EVENT_LINK_UP ||
        event->type == ACTOR_EVENT_TRANSPORT_UP) {
        publisher->steady_due_ns = 0;
    }
    if (event->type != ACTOR_EVENT_STEADY || event->term != 0) {
        return false;
    }
    if (event->epoch == publisher->steady_epoch && event->mono_ns < publisher->steady_due_ns &&
        event->until_ns >= publisher->steady_until_ns) {
        return true;
    }
    publisher->steady_epoch = event->epoch;
    publisher->steady_until_ns = event->until_ns;
    publisher->steady_due_ns = retained_repeat_time(event->mono_ns, event->until_ns);
    return false;
}

// Whether the event belongs on this node's topic. The register publishes those of the whole group,
// and subscribers can read the protocol messages behind `raw` and `peer` themselves.
static bool is_own_event(const struct actor_event *event)
{
    const uint64_t others = 1U << ACTOR_EVENT_JOIN | 1U << ACTOR_EVENT_LEAVE |
                            1U << ACTOR_EVENT_DEAF | 1U << ACTOR_EVENT_SLOT |
                            1U << ACTOR_EVENT_ROSTER | 1U << ACTOR_EVENT_RAW |
                            1U << ACTOR_EVENT_PEER;
    return (others >> event->type & 1) == 0 && !event_is_renewal(event);
}

static void on_event(void *self, struct agent_group *group, const struct actor_event *event,
                     const char *json)
{
    const struct publishers *publishers = self;
    struct publisher *publisher = publishers->per_group[group->number];
    if (publisher->topics == TOPICS_ALL) {
        retained_shards(&publisher->retained, group->actor, event);
    }
    if (!skips_repeat(publisher, event)) {
        if (publisher->topics != TOPICS_NONE && !publisher->has_left) {
            retained_event(&publisher->retained, event);
        }
        if (publisher->topics == TOPICS_ALL && is_own_event(event)) {
            publish(publisher, publisher->node_topic, json);
        }
    }
    set_timer(publisher);
}

// --- Life cycle ----------------------------------------------------------------------------------

static enum status open_topics(struct agent *agent, void **self)
{
    if (agent->settings->is_station) {
        return STATUS_OK; // it publishes only its reports
    }
    struct publishers *publishers = calloc(1, sizeof *publishers);
    *self = publishers;
    return publishers != NULL ? events_link_open(&publishers->events_link, agent) : STATUS_ERROR;
}

static void join(void *self, struct agent_group *group, bool *has_memory)
{
    struct publishers *publishers = self;
    struct actor_link *link = events_link_of(publishers->events_link, group->agent);
    const char *prefix = actor_link_prefix(link), *group_name = group->settings->name;
    struct actor_times times;
    struct publisher *publisher = calloc(1, sizeof *publisher);
    publishers->per_group[group->number] = publisher;
    if (publisher == NULL) {
        *has_memory = false;
        return;
    }
    actor_config_times(group->settings->config, &times);
    publisher->link = link;
    enum topics topics = group->agent->settings->topics;
    publisher->topics = topics == TOPICS_MEMBERS ? TOPICS_NONE : topics;
    publisher->group = group;
    publisher->state = &group->state;
    snprintf(publisher->node_topic, TOPIC_MAX, "%s/%s/event/%s", prefix, group_name,
             actor_link_name(link));
    retained_init(&publisher->retained, link, group_name, times.drain_ns);
    uv_timer_init(actor_link_loop(group->agent->link), &publisher->timer);
    publisher->timer.data = publisher;
}

// When this node leaves the group, clears the retained MQTT messages that name it or a node that
// has already left.
static void leave(void *self, struct agent_group *group)
{
    const struct publishers *publishers = self;
    struct publisher *publisher = publishers->per_group[group->number];
    if (publisher->has_left) {
        return;
    }
    publisher->has_left = true;
    if (group_state_is_alone(publisher->state)) {
        retained_clear(&publisher->retained);
    } else if (group_state_must_clear_leader(publisher->state, clock_boottime_ns())) {
        retained_clear_leader(&publisher->retained);
    }
    retained_leave(&publisher->retained);
    set_timer(publisher);
}

static void part(void *self, struct agent_group *group)
{
    struct publishers *publishers = self;
    struct publisher *publisher = publishers->per_group[group->number];
    publishers->per_group[group->number] = NULL;
    retained_forget_roster(&publisher->retained);
    uv_close((uv_handle_t *)&publisher->timer, free_handle_data);
}

static void stop(void *self)
{
    const struct publishers *publishers = self;
    events_link_stop(publishers->events_link);
}

static void free_topics(void *self)
{
    struct publishers *publishers = self;
    events_link_free(publishers->events_link);
    free(publishers);
}

const struct module topics_module = {.open = open_topics,
                                     .join = join,
                                     .event = on_event,
                                     .leave = leave,
                                     .part = part,
                                     .stop = stop,
                                     .free = free_topics};
