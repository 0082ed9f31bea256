// SPDX-License-Identifier: MIT
// Publishes this node's verdict on each group as a retained MQTT message, at most once a second.
#include "verdict_topic.h"
#include "daemon/agent/events_link.h"
#include "daemon/agent/module.h"
#include "retained.h"

#include "base/os/clock.h"
#include "daemon/agent/agent.h"
#include "daemon/verdict/monitor.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <uv.h>

#define PAUSE_NS NS_PER_S
#define RENEW_NS (VERDICT_TOPIC_LIFE_S * NS_PER_S * 2 / 5)
#define RETRY_NS (2 * NS_PER_S)

struct verdict_topics {
    struct agent *agent;
    uv_timer_t timer;
    int64_t due_ns[GROUPS_MAX]; // 0: nothing is to be published
    int64_t sent_ns[GROUPS_MAX];
};

static struct actor_link *link_of(const struct agent_group *group, char topic[TOPIC_MAX])
{
    struct actor_link *link = events_link_of(group->agent->events_link, group->agent);
    snprintf(topic, TOPIC_MAX, "%s/%s/verdict/%s", actor_link_prefix(link), group->settings->name,
             actor_link_name(link));
    return link;
}

static int publish(const struct agent_group *group)
{
    char topic[TOPIC_MAX];
    struct actor_link *link = link_of(group, topic);
    json_t *verdict = monitor_verdict_json(group);
    int64_t until_ms = clock_realtime_ms() + INT64_C(1000) * VERDICT_TOPIC_LIFE_S;
    json_object_update_new(verdict,
                           json_pack("{s:s, s:s, s:i}", "node", actor_link_name(link), "until",
                                     utc_text(until_ms).text, "for", VERDICT_TOPIC_LIFE_S));
    char *text = json_dumps(verdict, 0);
    int error = text != NULL ? actor_link_keep(link, topic, text, strlen(text),
                                               VERDICT_TOPIC_LIFE_S * NS_PER_S)
                             : ACTOR_ENOMEM;
    free(text);
    json_decref(verdict);
    return error;
}

static void on_timer(uv_timer_t *timer)
{
    struct verdict_topics *topics = timer->data;
    int64_t now_ns = clock_boottime_ns(), next_ns = INT64_MAX;
    for (int i = 0; i < GROUPS_MAX; i++) {
        if (topics->due_ns[i] != 0 && topics->due_ns[i] <= now_ns) {
            int error = publish(&topics->agent->groups[i]);
            topics->sent_ns[i] = error == ACTOR_OK ? now_ns : topics->sent_ns[i];
            topics->due_ns[i] = error == ACTOR_EUNSUPPORTED
                                    ? 0
                                    : now_ns + (error == ACTOR_OK ? RENEW_NS : RETRY_NS);
        }
        next_ns = topics->due_ns[i] != 0 ? MIN(next_ns, topics->due_ns[i]) : next_ns;
    }
    if (next_ns != INT64_MAX) {
        uv_timer_start(timer, on_timer, (uint64_t)((next_ns - now_ns) / NS_PER_MS) + 1, 0);
    }
}

static void on_verdict(void *self, struct agent_group *group, const char *json)
{
    struct verdict_topics *topics = self;
    (void)json;
    topics->due_ns[group->number] = topics->sent_ns[group->number] + PAUSE_NS;
    if (!uv_is_closing((uv_handle_t *)&topics->timer)) {
        uv_timer_start(&topics->timer, on_timer, 0, 0);
    }
}

// A broker that has restarted may have lost the message, and the summary names the leader.
static void on_event(void *self, struct agent_group *group, const struct actor_event *event,
                     const char *json)
{
    const struct verdict_topics *topics = self;
    bool is_connect = event->type == ACTOR_EVENT_LINK_UP || event->type == ACTOR_EVENT_TRANSPORT_UP;
    if (topics->due_ns[group->number] != 0 && (is_connect || group->state.steady.has_changed)) {
        on_verdict(self, group, json);
    }
}

static void on_leave(void *self, struct agent_group *group)
{
    struct verdict_topics *topics = self;
    if (topics->due_ns[group->number] != 0) {
        char topic[TOPIC_MAX];
        actor_link_publish(link_of(group, topic), topic, "", 0, true);
    }
    topics->due_ns[group->number] = 0;
}

static void on_part(void *self, struct agent_group *group)
{
    ((struct verdict_topics *)self)->due_ns[group->number] = 0;
}

static enum status open_topics(struct agent *agent, void **self)
{
    if (agent->settings->topics != TOPICS_ALL) {
        return STATUS_OK;
    }
    struct verdict_topics *topics = calloc(1, sizeof *topics);
    if (topics == NULL) {
        return STATUS_ERROR;
    }
    topics->agent = agent;
    uv_timer_init(actor_link_loop(agent->link), &topics->timer);
    topics->timer.data = topics;
    *self = topics;
    return STATUS_OK;
}

static void stop(void *self)
{
    struct verdict_topics *topics = self;
    uv_close((uv_handle_t *)&topics->timer, NULL);
}

const struct module verdict_topic_module = {.open = open_topics,
                                            .event = on_event,
                                            .verdict = on_verdict,
                                            .leave = on_leave,
                                            .part = on_part,
                                            .stop = stop,
                                            .free = free};
