// SPDX-License-Identifier: MIT
// Home Assistant's sensors for each name of a group, and for the missing ones. The agent that
// writes the summary compares the discovery topics with its register. It uses a connection of its
// own, so that a broker that denies these topics delays no event.
#include "homeassistant.h"

#include "base/os/clock.h"
#include "base/util/hash.h"
#include "daemon/agent/events_link.h"
#include "daemon/agent/uv_handle.h"
#include "daemon/base/log.h"
#include "daemon/register/register_query.h"
#include "daemon/register/summary_topic.h"
#include "retained.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

enum {
    IDLE_MS = 1000,
    BUSY_MS = 50,
    RETRY_S = 60,         // after a refusal
    NAMES_AT_ONCE = 5000, // compared in one turn of the loop
    UNACKED_MAX = 100,
    FOUND_MAX = 100000, // entities that are taken over from the broker
    ID_BYTES = 2 * sizeof(struct identifier),
};

enum pass { PASS_NONE, PASS_ADDING, PASS_REMOVING };

struct name_sensors {
    struct agent_group *group;
    struct actor_link *link;
    struct actor_client *client; // NULL unless this agent writes the summary
    uv_timer_t timer;
    struct identifier id;   // of the group
    char states[TOPIC_MAX]; // PREFIX/GROUP/state/
    // The names that have an entity: true if this connection has described it, and otherwise false.
    json_t *entities;
    bool is_up;
    bool is_missing_pending; // the sensor "Missing"
    bool is_pass_pending;
    uint64_t revision; // of the register, when the last pass began
    enum pass pass;
    struct name_cursor cursor;      // of PASS_ADDING
    char next[REGISTER_NAME_BYTES]; // of PASS_REMOVING
    int64_t retry_ns;
    struct log_failure refusal;
};

// --- Discovery messages --------------------------------------------------------------------------

// Returns false if the message must be tried again. An empty `text` removes the entity.
static bool publish(struct name_sensors *self, const char *type, const char *id, const char *text)
{
    char topic[ID_BYTES + sizeof "homeassistant/binary_sensor//config"];
    snprintf(topic, sizeof topic, "homeassistant/%s/%s/config", type, id);
    int error = actor_client_publish(self->client, topic, text, strlen(text),
                                     ACTOR_PUBLISH_RETAINED | ACTOR_PUBLISH_ACKED);
    if (error == ACTOR_EINVAL) {
        log_failure_warn(&self->refusal,
                         "the message on %s is too large for the broker -> Home Assistant lacks "
                         "that sensor (raise the broker's limit)",
                         topic);
    }
    return error == ACTOR_OK || error == ACTOR_EINVAL;
}

// Frees `config`. Home Assistant lets no availability expire, so that follows this agent's
// presence, which its will clears. A successor describes all entities again.
static bool describe(struct name_sensors *self, const char *type, const char *id, json_t *config)
{
    json_object_set(config, "json_attributes_topic", json_object_get(config, "state_topic"));
    json_object_update_new(config,
                           json_pack("{s:s, s:s, s:s++, s:s}", "unique_id", id,
                                     "json_attributes_template", "{{ value or '{}' }}",
                                     "availability_topic", actor_link_prefix(self->link), "/@/",
                                     actor_link_name(self->link), "availability_template",
                                     "{{ 'online' if value | length > 6 else 'offline' }}"));
    char *text = json_dumps(config, JSON_COMPACT);
    bool is_sent = text != NULL && publish(self, type, id, text);
    free(text);
    json_decref(config);
    return is_sent;
}

static bool describe_missing(struct name_sensors *self)
{
    const char *group = self->group->settings->name;
    char id[ID_BYTES];
    snprintf(id, sizeof id, "%s/missing", self->id.text);
    return describe(
        self, "sensor", id,
        json_pack("{s:s, s:s+++, s:s, s:s, s:s, s:i, s:o}", "name", "Missing", "state_topic",
                  actor_link_prefix(self->link), "/", group, "/summary", "value_template",
                  "{{ value_json.missing if value_json is defined else None }}", "state_class",
                  "measurement", "icon", "mdi:lan-disconnect", "expire_after", SUMMARY_LIFE_S,
                  "device", homeassistant_device("group", self->id.text, group)));
}

static void write_id(const struct name_sensors *self, const char *name, char id[ID_BYTES])
{
    snprintf(id, ID_BYTES, "%s/%s", self->id.text, homeassistant_id("name", name).text);
}

static bool describe_name(struct name_sensors *self, const struct name_view *view)
{
    char id[ID_BYTES];
    write_id(self, view->name, id);
    return describe(
        self, "binary_sensor", id,
        json_pack("{s:s, s:s+, s:s, s:s, s:o}", "name", "Online", "state_topic", self->states,
                  view->name, "value_template",
                  "{{ None if value_json is undefined else "
                  "'OFF' if value_json.state == 'offline' else 'ON' }}",
                  "device_class", "connectivity", "device",
                  homeassistant_device(view->is_station ? "station" : "member", id, view->name)));
}

// --- A pass over all names -----------------------------------------------------------------------

static void remove_next_at(struct name_sensors *self, void *iterator)
{
    self->pass = iterator != NULL ? PASS_REMOVING : PASS_NONE;
    if (iterator != NULL) {
        snprintf(self->next, sizeof self->next, "%s", json_object_iter_key(iterator));
    }
}

static void add_one(struct name_sensors *self)
{
    struct name_view view;
    if (!register_walk(self->group, &self->cursor, &view)) {
        remove_next_at(self, json_object_iter(self->entities));
        return;
    }
    // An unseen name has no state topic.
    if (view.entry == NULL || json_is_true(json_object_get(self->entities, view.name))) {
        return;
    }
    if (describe_name(self, &view)) {
        json_object_set_new(self->entities, view.name, json_true());
    } else {
        self->is_pass_pending = true;
    }
}

static void remove_one(struct name_sensors *self)
{
    struct name_view view;
    char name[sizeof self->next], id[ID_BYTES];
    memcpy(name, self->next, sizeof name);
    void *iterator = json_object_iter_at(self->entities, name);
    remove_next_at(self, json_object_iter_next(self->entities, iterator));
    if (register_look_up(self->group, name, &view) && view.entry != NULL) {
        return;
    }
    // Removing an entity loses its user's settings, so a name that a new agent merely lacks stays.
    bool is_own = json_is_true(json_object_get(self->entities, name));
    if (!is_own && !register_is_forgotten(self->group, name)) {
        return;
    }
    write_id(self, name, id);
    if (publish(self, "binary_sensor", id, "")) {
        json_object_del(self->entities, name);
    } else {
        self->is_pass_pending = true;
    }
}

static void advance(struct name_sensors *self)
{
    const uint64_t revision = register_revision(self->group);
    if (self->is_missing_pending) {
        self->is_missing_pending = !describe_missing(self);
        // After a new description, a sensor with an expiry is unavailable until its next message.
        summary_renew_soon(self->group);
    }
    if (self->pass == PASS_NONE && (self->is_pass_pending || revision != self->revision)) {
        self->pass = PASS_ADDING;
        self->cursor = (struct name_cursor){0};
        self->revision = revision;
        self->is_pass_pending = false;
    }
    for (int i = 0; i < NAMES_AT_ONCE && actor_client_unacked(self->client) < UNACKED_MAX; i++) {
        switch (self->pass) {
        case PASS_NONE:
            return;
        case PASS_ADDING:
            add_one(self);
            break;
        case PASS_REMOVING:
            remove_one(self);
            break;
        }
    }
}

// --- The connection ------------------------------------------------------------------------------

// Notes an entity that is on the broker, because its name may have been forgotten since.
static void on_retained(struct name_sensors *self, const struct actor_client_event *event)
{
    json_t *config = json_loadb(event->payload, event->len, 0, NULL);
    const char *topic = json_string_value(json_object_get(config, "state_topic"));
    const size_t base = strlen(self->states);
    if (topic != NULL && strncmp(topic, self->states, base) == 0) {
        const char *name = topic + base;
        bool fits =
            strlen(name) < sizeof self->next && json_object_size(self->entities) < FOUND_MAX;
        if (fits && json_object_get(self->entities, name) == NULL) {
            json_object_set_new(self->entities, name, json_false());
            self->is_pass_pending = true;
        }
    }
    json_decref(config);
}

static void on_client(void *context, const struct actor_client_event *event)
{
    struct name_sensors *self = context;
    if (event->type == ACTOR_CLIENT_UP) {
        self->is_up = self->is_missing_pending = self->is_pass_pending = true;
    } else if (event->type == ACTOR_CLIENT_DOWN) {
        self->is_up = false;
        self->pass = PASS_NONE;
        json_object_clear(self->entities);
    } else if (event->type == ACTOR_CLIENT_REFUSED) {
        log_failure_warn(&self->refusal,
                         "group %s: %s -> Home Assistant's sensors may be outdated (allow reading "
                         "and writing homeassistant/# in the broker's ACL)",
                         self->group->settings->name, event->reason);
        if (!event->is_subscription) {
            self->retry_ns = clock_boottime_ns() + RETRY_S * NS_PER_S;
        }
    } else if (event->is_retained && event->payload != NULL) {
        on_retained(self, event);
    }
}

static void open_client(struct name_sensors *self)
{
    char filter[TOPIC_MAX], suffix[16];
    snprintf(filter, sizeof filter, "homeassistant/binary_sensor/%s/+/config", self->id.text);
    snprintf(suffix, sizeof suffix, "h%08" PRIx32, fnv1a32_text(self->group->settings->name));
    if (actor_client_new(&self->client, self->link, suffix, (const char *const[]){filter, NULL},
                         on_client, self) != ACTOR_OK) {
        self->retry_ns = clock_boottime_ns() + RETRY_S * NS_PER_S;
    }
}

static void close_client(struct name_sensors *self)
{
    actor_client_free(self->client);
    self->client = NULL;
    on_client(self, &(struct actor_client_event){.type = ACTOR_CLIENT_DOWN});
}

static void on_timer(uv_timer_t *timer)
{
    struct name_sensors *self = timer->data;
    if (!summary_writes_sensors(self->group) || clock_boottime_ns() < self->retry_ns) {
        close_client(self);
    } else if (self->client == NULL) {
        open_client(self);
    } else if (self->is_up) {
        advance(self);
    }
    uv_timer_start(timer, on_timer, self->pass != PASS_NONE ? BUSY_MS : IDLE_MS, 0);
}

// --- Module callbacks ----------------------------------------------------------------------------

struct all_sensors {
    struct name_sensors *per_group[GROUPS_MAX];
};

static void on_join(void *module, struct agent_group *group, bool *has_memory)
{
    struct all_sensors *all = module;
    struct name_sensors *self = all->per_group[group->number] = calloc(1, sizeof *self);
    if (self == NULL) {
        *has_memory = false;
        return;
    }
    self->group = group;
    self->link = events_link_of(group->agent->events_link, group->agent);
    const char *prefix = actor_link_prefix(self->link);
    self->id = homeassistant_id(prefix, group->settings->name);
    snprintf(self->states, sizeof self->states, "%s/%s/state/", prefix, group->settings->name);
    self->entities = json_object();
    *has_memory &= self->entities != NULL;
    uv_timer_init(actor_link_loop(group->agent->link), &self->timer);
    self->timer.data = self;
    uv_timer_start(&self->timer, on_timer, IDLE_MS, 0);
}

static void on_leave(void *module, struct agent_group *group)
{
    struct all_sensors *all = module;
    struct name_sensors *self = all->per_group[group->number];
    all->per_group[group->number] = NULL;
    if (self != NULL) {
        close_client(self);
        json_decref(self->entities);
        uv_close((uv_handle_t *)&self->timer, free_handle_data);
    }
}

static enum status open_module(struct agent *agent, void **module)
{
    if (!agent->settings->homeassistant_names) {
        return STATUS_OK;
    }
    *module = calloc(1, sizeof(struct all_sensors));
    return *module != NULL ? STATUS_OK : STATUS_ERROR;
}

const struct module name_sensors_module = {
    .open = open_module, .join = on_join, .leave = on_leave, .part = on_leave, .free = free};
