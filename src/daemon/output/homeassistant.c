// SPDX-License-Identifier: MIT
// MQTT discovery topics for Home Assistant. Each group is a device with sensors for its steady
// leader and its turn holder, and each node is a device with a connectivity sensor.
#include "homeassistant.h"

#include "daemon/agent/events_link.h"
#include "daemon/agent/module.h"
#include "verdict_topic.h"

#include "base/format/plain_record.h"
#include "base/util/hash.h"
#include "base/util/time_units.h"
#include "daemon/agent/agent.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

#define PLAIN "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-"

enum { TOPIC_MAX_BYTES = 320, PRESENCE_REPEAT_S = 10, PRESENCE_TIMEOUT_S = 30 };

struct discovery {
    struct agent *agent;
    uv_timer_t timer;                // repeats the presence message
    char *about;                     // the presence message of the agent's link; NULL: none yet
    json_int_t expiry_s[GROUPS_MAX]; // lifetime of each group's sensor values; 0: not known yet
    bool has_leader[GROUPS_MAX];     // the group has had a steady leader
};

struct identifier homeassistant_id(const char *prefix, const char *name)
{
    struct identifier id;
    if (prefix[strspn(prefix, PLAIN)] == '\0' && name[strspn(name, PLAIN "_")] == '\0') {
        snprintf(id.text, sizeof id.text, "%s_%s", prefix, name);
        return id;
    }
    // Join the two with a + for hashing, because neither can contain that character.
    snprintf(id.text, sizeof id.text, "%s+%s", prefix, name);
    snprintf(id.text, sizeof id.text, "actord-%016" PRIx64, fnv1a_text(id.text));
    return id;
}

json_t *homeassistant_device(const char *type, const char *id, const char *name)
{
    return json_pack("{s:[s++], s:s, s:s+}", "identifiers", type, ":", id, "name", name, "model",
                     "actord ", type);
}

// Publishes a discovery message and frees `config`. Errors are ignored, because the message is
// published again after the next connect.
static void describe(struct actor_link *link, const char *type, const char *id, const char *suffix,
                     json_t *config)
{
    char topic[TOPIC_MAX_BYTES];
    snprintf(topic, sizeof topic, "homeassistant/%s/%s%s/config", type, id, suffix);
    json_object_set_new(config, "unique_id", json_pack("s+", id, suffix));
    char *text = json_dumps(config, JSON_COMPACT);
    if (text != NULL) {
        (void)actor_link_publish(link, topic, text, strlen(text), true);
    }
    free(text);
    json_decref(config);
}

// Publishes the problem sensor of this node's verdict. It belongs to the node's device, and becomes
// unavailable when the node stops repeating the verdict.
static void describe_verdict(struct actor_link *link, const struct agent_group *of)
{
    if (of->agent->settings->topics != TOPICS_ALL) {
        return;
    }
    const char *group = of->settings->name;
    const char *prefix = actor_link_prefix(link), *node = actor_link_name(link);
    const struct identifier id = homeassistant_id(prefix, node);
    char suffix[sizeof id.text + 1];
    snprintf(suffix, sizeof suffix, "/%s", homeassistant_id("verdict", group).text);
    json_t *state_topic = json_pack("s++++", prefix, "/", group, "/verdict/", node);
    describe(link, "binary_sensor", id.text, suffix,
             json_pack(
                 "{s:s+, s:O, s:o, s:s, s:s, s:i, s:o}", "name", "Problem in ", group,
                 "state_topic", state_topic, "json_attributes_topic", state_topic, "value_template",
                 "{{ 'OFF' if value_json is defined and value_json.state == 'ok' else 'ON' }}",
                 "device_class", "problem", "expire_after", VERDICT_TOPIC_LIFE_S, "device",
                 homeassistant_device("node", id.text, node)));
}

// Publishes only the sensors whose topics are written. A group may have no steady leader.
static void describe_group(const struct discovery *discovery, struct actor_link *link,
                           const struct agent_group *of)
{
    static const struct {
        const char *name, *topic, *suffix, *icon;
        bool needs_leader;
    } sensors[] = {{"Steady leader", "/steady", "/steady", "mdi:crown", true},
                   {"Turn holder", "/leader", "", "mdi:autorenew", false}};
    const enum topics topics = of->agent->settings->topics;
    if (topics == TOPICS_NONE || topics == TOPICS_MEMBERS) {
        return;
    }
    const json_int_t expiry_s = discovery->expiry_s[of->number];
    const char *prefix = actor_link_prefix(link), *group = of->settings->name;
    const struct identifier id = homeassistant_id(prefix, group);
    for (size_t i = 0; i < sizeof sensors / sizeof *sensors; i++) {
        if (sensors[i].needs_leader && !discovery->has_leader[of->number]) {
            continue;
        }
        describe(link, "sensor", id.text, sensors[i].suffix,
                 json_pack("{s:s, s:s+++, s:s, s:s, s:I, s:o}", "name", sensors[i].name,
                           "state_topic", prefix, "/", group, sensors[i].topic, "value_template",
                           "{{ value_json.node if value_json is defined else 'nobody' }}", "icon",
                           sensors[i].icon, "expire_after", expiry_s, "device",
                           homeassistant_device("group", id.text, group)));
    }
}

// Publishes the connectivity sensor of this node. The node's will replaces the JSON object on the
// state topic by a message of at most six bytes. The timeout serves brokers that publish no will.
static void describe_node(struct actor_link *link)
{
    const char *prefix = actor_link_prefix(link), *node = actor_link_name(link);
    const struct identifier id = homeassistant_id(prefix, node);
    describe(link, "binary_sensor", id.text, "",
             json_pack("{s:s, s:s++, s:s, s:i, s:s, s:o}", "name", "Connection", "state_topic",
                       prefix, "/@/", node, "value_template",
                       "{{ 'ON' if value | length > 6 else 'OFF' }}", "off_delay",
                       PRESENCE_TIMEOUT_S, "device_class", "connectivity", "device",
                       homeassistant_device("node", id.text, node)));
}

// Keeps the connectivity sensor on. The expiry lets an MQTT 5 broker drop the message of a dead
// node, which Home Assistant would otherwise read again when it restarts.
static void repeat_presence(uv_timer_t *timer)
{
    const struct discovery *discovery = timer->data;
    struct events_link *events = discovery->agent->events_link;
    struct actor_link *link = events_link_of(events, discovery->agent);
    const char *about = events != NULL ? events_link_about(events) : discovery->about;
    if (about == NULL || !actor_link_is_up(link)) {
        return;
    }

    char *record = discovery->agent->settings->is_encrypted ? plain_record(about) : strdup(about);
    if (record == NULL) {
        return;
    }
    char topic[TOPIC_MAX_BYTES];
    snprintf(topic, sizeof topic, "%s/@/%s", actor_link_prefix(link), actor_link_name(link));
    (void)actor_link_keep(link, topic, record, strlen(record), PRESENCE_TIMEOUT_S * NS_PER_S);
    free(record);
}

static void on_announced(void *self, const char *about)
{
    struct discovery *discovery = self;
    free(discovery->about);
    discovery->about = strdup(about);
}

static void describe_all(void *self)
{
    const struct discovery *discovery = self;
    struct agent *agent = discovery->agent;
    struct actor_link *link = events_link_of(agent->events_link, agent);
    describe_node(link);
    for (const struct agent_group *group = agent_next_group(agent, NULL); group != NULL;
         group = agent_next_group(agent, group)) {
        if (discovery->expiry_s[group->number] > 0) {
            describe_group(discovery, link, group);
            describe_verdict(link, group);
        }
    }
}

static enum status open_discovery(struct agent *agent, void **self)
{
    if (!agent->settings->homeassistant && !agent->settings->homeassistant_names) {
        return STATUS_OK;
    }
    struct discovery *discovery = calloc(1, sizeof *discovery);
    if (discovery == NULL) {
        return STATUS_ERROR;
    }
    discovery->agent = agent;
    uv_timer_init(actor_link_loop(agent->link), &discovery->timer);
    discovery->timer.data = discovery;
    uv_timer_start(&discovery->timer, repeat_presence, PRESENCE_REPEAT_S * UINT64_C(1000),
                   PRESENCE_REPEAT_S * UINT64_C(1000));
    if (agent->events_link != NULL) {
        events_link_on_up(agent->events_link, describe_all, discovery);
    }
    *self = discovery;
    return STATUS_OK;
}

// Publishes the sensor definitions after a connect or a change of the group's timing. Sensor values
// expire after about two leader rotation periods (--cycle), since they are published at least once
// per period.
static void on_event(void *self, struct agent_group *group, const struct actor_event *event,
                     const char *json)
{
    struct discovery *discovery = self;
    struct actor_link *link = events_link_of(group->agent->events_link, group->agent);
    json_int_t *expiry_s = &discovery->expiry_s[group->number];
    (void)json;
    if (event->type == ACTOR_EVENT_SETUP) {
        *expiry_s = 2 * (event->cycle_ns + event->gap_ns) / NS_PER_S + 1;
    }
    bool is_led = event->type == ACTOR_EVENT_STEADY || event->type == ACTOR_EVENT_STEADY_PING;
    if (is_led && !discovery->has_leader[group->number] && *expiry_s > 0) {
        discovery->has_leader[group->number] = true;
        describe_group(discovery, link, group);
    }
    bool is_connect = event->type == ACTOR_EVENT_LINK_UP || event->type == ACTOR_EVENT_TRANSPORT_UP;
    if ((event->type == ACTOR_EVENT_SETUP || is_connect) && *expiry_s > 0 &&
        actor_link_is_up(link)) {
        describe_group(discovery, link, group);
        describe_verdict(link, group);
        describe_node(link);
    }
}

static void on_part(void *self, struct agent_group *group)
{
    struct discovery *discovery = self;
    discovery->has_leader[group->number] = false;
}

static void stop(void *self)
{
    struct discovery *discovery = self;
    uv_close((uv_handle_t *)&discovery->timer, NULL);
}

static void free_discovery(void *self)
{
    struct discovery *discovery = self;
    free(discovery->about);
    free(discovery);
}

const struct module homeassistant_module = {.open = open_discovery,
                                            .event = on_event,
                                            .announced = on_announced,
                                            .part = on_part,
                                            .stop = stop,
                                            .free = free_discovery};
