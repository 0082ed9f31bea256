// SPDX-License-Identifier: MIT
// Publishes the events of a whole group on PREFIX/GROUP/event, and the retained list of its
// members. Joins and leaves go through topic/publisher.c, which chooses one agent for each.
#include "daemon/agent/module.h"
#include "events_link.h"
#include "retained.h"

#include "asyncactor/transport.h"
#include "daemon/agent/agent.h"
#include "daemon/agent/uv_handle.h"
#include "daemon/base/log.h"
#include "os/clock.h"
#include "topic/publisher.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <uv.h>

struct group_topic {
    struct agent_group *group;
    struct actor_link *link;
    uv_timer_t timer;
    bool has_started, is_member, has_left, has_overflowed;
    uint64_t outages;     // of the brokers, at the last step
    int64_t published_ns; // when the last change was passed to the link
    char event_topic[TOPIC_MAX], members_topic[TOPIC_MAX];
    struct publisher publisher;
};

// --- Publishing ----------------------------------------------------------------------------------

static void publish_event(struct group_topic *topic, const struct actor_event *event, uint64_t id)
{
    char json[ACTOR_EVENT_JSON_MAX + 32];
    int len = actor_event_json(event, json, ACTOR_EVENT_JSON_MAX);
    if (len > 0) {
        snprintf(json + len - 1, 32, ", \"id\": \"%016" PRIx64 "\"}", id);
        actor_link_publish(topic->link, topic->event_topic, json, strlen(json), false);
    }
}

static void publish_change(struct group_topic *topic, const struct change *change)
{
    struct actor_event event = {.type = ACTOR_EVENT_DEAF,
                                .group = topic->group->settings->name,
                                .node = actor_link_name(topic->link),
                                .time_ms = change->time_ms,
                                .mono_ns = change->seen_ns,
                                .member = change->member,
                                .reason = change->reason};
    if (strcmp(change->reason, "deaf") == 0) {
        publish_event(topic, &event, change->id + 1);
    }
    event.type = change->is_join ? ACTOR_EVENT_JOIN : ACTOR_EVENT_LEAVE;
    topic->published_ns = clock_boottime_ns();
    publish_event(topic, &event, change->id);
}

static void add_member(void *names, const char *name, uint32_t index)
{
    (void)index;
    json_array_append_new(names, json_string(name));
}

// The list has no expiry, because renewing it would cost packets. A leaving agent clears it, and
// its successor publishes it again.
static void publish_members(struct group_topic *topic)
{
    json_t *names = json_array();
    actor_members(topic->group->actor, add_member, names);
    json_t *list = json_pack("{s:s, s:s, s:o}", "node", actor_link_name(topic->link), "time",
                             utc_text(clock_realtime_ms()).text, "members", names);
    char *text = json_dumps(list, 0);
    if (text != NULL) {
        actor_link_publish(topic->link, topic->members_topic, text,
                           topic->has_left ? 0 : strlen(text), true);
    }
    free(text);
    json_decref(list);
}

// --- The state machine ---------------------------------------------------------------------------

static void on_timer(uv_timer_t *timer);

static void apply(struct group_topic *topic, const struct publisher_effects *effects)
{
    struct agent_group *group = topic->group;
    if (effects->len > 0 && !topic->has_left) {
        actor_tell(group->actor, effects->notice, effects->len);
    }
    for (int i = 0; i < effects->count; i++) {
        publish_change(topic, &effects->changes[i]);
    }
    if (effects->lists_members && group->agent->settings->topics == TOPICS_MEMBERS) {
        publish_members(topic);
    }
    if (effects->len > 0 && topic->has_left) {
        actor_tell(group->actor, effects->notice, effects->len);
    }
    if (effects->has_overflowed && !topic->has_overflowed) {
        topic->has_overflowed = true;
        log_printf(ACTOR_LOG_WARNING,
                   "group %s: %d joins and leaves are waiting for the event topic -> dropping the "
                   "oldest (check the connection to the broker)",
                   group->settings->name, CHANGES_MAX);
    }
}

static void step(struct group_topic *topic, struct publisher_input input)
{
    struct publisher_effects effects;
    const struct brokers brokers = events_link_brokers(topic->link);
    int64_t proven_ns = actor_link_proven(topic->link); // 0: the link has no acknowledgements
    if (brokers.outages != topic->outages) {
        topic->outages = brokers.outages;
        step(topic, (struct publisher_input){.type = PUBLISHER_OUTAGE});
    }
    input.now_ns = clock_boottime_ns();
    input.gap_ns = topic->group->state.gap_ns;
    input.self = actor_link_name(topic->link);
    input.members = topic->group->state.others;
    input.notice_max = actor_tell_max(topic->group->actor);
    input.is_ordered = topic->link == topic->group->agent->link;
    input.is_observer = !topic->is_member;
    input.is_connected = brokers.is_up;
    input.is_acked = proven_ns == 0 || proven_ns >= topic->published_ns;
    publisher_step(&topic->publisher, &input, &effects);
    if (topic->publisher.is_publisher || topic->publisher.other[0] != '\0') {
        topic->group->is_publisher = topic->publisher.is_publisher;
    }
    apply(topic, &effects);
    if (topic->has_left) {
        uv_timer_stop(&topic->timer);
    } else {
        int64_t wait_ns = MAX(effects.deadline_ns - input.now_ns, 0);
        uv_timer_start(&topic->timer, on_timer, (uint64_t)(wait_ns / NS_PER_MS) + 1, 0);
    }
}

static void on_timer(uv_timer_t *timer)
{
    step(timer->data, (struct publisher_input){.type = PUBLISHER_TIMER});
}

static void note_change(struct group_topic *topic, const char *member, bool is_join,
                        const char *reason)
{
    struct publisher_input input = {.type = PUBLISHER_CHANGE,
                                    .change = {.is_join = is_join,
                                               .seen_ns = clock_boottime_ns(),
                                               .time_ms = clock_realtime_ms()}};
    snprintf(input.change.member, sizeof input.change.member, "%s", member);
    snprintf(input.change.reason, sizeof input.change.reason, "%s", reason);
    step(topic, input);
}

// --- Module callbacks ----------------------------------------------------------------------------

static struct group_topic *topic_of(void *self, const struct agent_group *group)
{
    struct group_topic *topic = ((struct group_topic **)self)[group->number];
    return topic != NULL && !topic->has_left ? topic : NULL;
}

static void on_event(void *self, struct agent_group *group, const struct actor_event *event,
                     const char *json)
{
    struct group_topic *topic = topic_of(self, group);
    (void)json;
    if (topic == NULL) {
        return;
    }
    if (event->type == ACTOR_EVENT_LINK_UP) {
        topic->has_started = true;
        step(topic, (struct publisher_input){.type = PUBLISHER_OUTAGE});
    }
    if (topic->is_member && event->type == ACTOR_EVENT_LINK_UP) {
        note_change(topic, event->node, true, "returned");
    } else if (!topic->is_member && topic->has_started && !agent_group_only_listens(group)) {
        topic->is_member = true;
        note_change(topic, event->node, true, "new");
    }
    bool is_own_slot = event->type == ACTOR_EVENT_SLOT && event->leader != NULL &&
                       strcmp(event->leader, event->node) == 0;
    if (event->type == ACTOR_EVENT_JOIN || event->type == ACTOR_EVENT_LEAVE) {
        note_change(topic, event->member, event->type == ACTOR_EVENT_JOIN, event->reason);
    } else if (event->type == ACTOR_EVENT_LINK_DOWN || event->type == ACTOR_EVENT_TRANSPORT_DOWN) {
        on_timer(&topic->timer);
    } else if (event->type == ACTOR_EVENT_NAME_TAKEN) {
        topic->has_left = true; // the name's joins and leaves are the other process's
        uv_timer_stop(&topic->timer);
    } else if ((is_own_slot || event->type == ACTOR_EVENT_ROSTER) &&
               group->agent->settings->topics != TOPICS_MEMBERS) {
        publish_event(topic, event, publisher_new_id(&topic->publisher));
    }
}

static void on_message(void *self, struct agent_group *group, const char *sender,
                       const void *payload, size_t len)
{
    struct group_topic *topic = topic_of(self, group);
    if (topic != NULL) {
        step(topic, (struct publisher_input){
                        .type = PUBLISHER_NOTICE, .sender = sender, .notice = payload, .len = len});
    }
}

static void on_join(void *self, struct agent_group *group, bool *has_memory)
{
    struct actor_link *link = events_link_of(group->agent->events_link, group->agent);
    if (!events_link_brokers(link).exists) {
        return;
    }
    struct group_topic *topic = calloc(1, sizeof *topic);
    ((struct group_topic **)self)[group->number] = topic;
    if (topic == NULL) {
        *has_memory = false;
        return;
    }
    topic->group = group;
    topic->link = link;
    const char *prefix = actor_link_prefix(link), *name = group->settings->name;
    snprintf(topic->event_topic, TOPIC_MAX, "%s/%s/event", prefix, name);
    snprintf(topic->members_topic, TOPIC_MAX, "%s/%s/members", prefix, name);
    uv_random(NULL, NULL, &topic->publisher.seed, sizeof topic->publisher.seed, 0, NULL);
    uv_timer_init(actor_link_loop(group->agent->link), &topic->timer);
    topic->timer.data = topic;
}

static void on_leave(void *self, struct agent_group *group)
{
    struct group_topic *topic = topic_of(self, group);
    if (topic == NULL) {
        return;
    }
    if (topic->is_member && group->settings->away_ns == 0) {
        note_change(topic, actor_link_name(topic->link), false, "left");
    }
    topic->has_left = true;
    step(topic, (struct publisher_input){.type = PUBLISHER_STOP});
}

static void on_part(void *self, struct agent_group *group)
{
    struct group_topic **topic = (struct group_topic **)self + group->number;
    if (*topic != NULL) {
        uv_close((uv_handle_t *)&(*topic)->timer, free_handle_data);
    }
    *topic = NULL;
}

static enum status open_topics(struct agent *agent, void **self)
{
    if (agent->settings->topics == TOPICS_NONE) {
        return STATUS_OK;
    }
    *self = calloc(GROUPS_MAX, sizeof(struct group_topic *));
    return *self != NULL ? STATUS_OK : STATUS_ERROR;
}

const struct module group_topic_module = {.open = open_topics,
                                          .join = on_join,
                                          .event = on_event,
                                          .message = on_message,
                                          .leave = on_leave,
                                          .part = on_part,
                                          .free = free};
