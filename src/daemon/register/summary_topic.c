// SPDX-License-Identifier: MIT
#include "summary_topic.h"

#include "base/util/hash.h"
#include "group_register.h"
#include "register_query.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define PAUSE_NS (2 * NS_PER_S)
#define RENEW_NS (SUMMARY_LIFE_S * NS_PER_S / 3)

enum { NAMES_MAX = 20 };

// --- The message ---------------------------------------------------------------------------------

static json_t *list_newest_missing(const struct agent_group *group, uint32_t missing)
{
    struct name_view newest[NAMES_MAX + 1], view;
    struct name_cursor cursor = {0};
    int count = 0;
    while (missing > 0 && register_walk(group, &cursor, &view)) {
        if (!view.is_missing) {
            continue;
        }
        int at = count;
        for (; at > 0 && newest[at - 1].since_ms < view.since_ms; at--) {
            newest[at] = newest[at - 1];
        }
        newest[at] = view;
        count = MIN(count + 1, NAMES_MAX);
        missing--;
    }
    json_t *names = json_array();
    for (int i = 0; i < count; i++) {
        json_array_append_new(names, json_string(newest[i].name));
    }
    return names;
}

static json_t *summarize(const struct group_register *self)
{
    const struct name_counts counts = register_count(self->group);
    return json_pack("{s:i, s:i, s:i, s:i, s:o, s:b, s:s, s:o*}", "online", (int)counts.online,
                     "asleep", (int)counts.asleep, "offline", (int)counts.offline, "missing",
                     (int)counts.missing, "names", list_newest_missing(self->group, counts.missing),
                     "stations", self->has_stations, "node", actor_link_name(self->link), "muted",
                     counts.excused > 0 ? json_integer(counts.excused) : NULL);
}

static uint64_t hash_of(const json_t *object)
{
    char *text = json_dumps(object, JSON_COMPACT);
    uint64_t hash = text != NULL ? fnv1a_text(text) : 0;
    free(text);
    return hash;
}

// The link carries the message, since only it can give one an expiry.
static bool publish(const struct group_register *self, json_t *object)
{
    const int64_t until_ms = clock_realtime_ms() + SUMMARY_LIFE_S * MS_PER_S;
    json_object_update_new(
        object, json_pack("{s:s, s:i}", "until", utc_text(until_ms).text, "for", SUMMARY_LIFE_S));
    char *text = json_dumps(object, 0);
    if (text == NULL) {
        return false;
    }
    int error = actor_link_keep(self->link, register_topic(self, "summary", NULL).text, text,
                                strlen(text), SUMMARY_LIFE_S * NS_PER_S);
    free(text);
    return error == ACTOR_OK;
}

// --- Who writes it, and when ---------------------------------------------------------------------

static bool writes(const struct agent_group *group, enum agent_trait topic)
{
    const struct group_register *self = group->names;
    if (self == NULL || !self->is_connected || !register_is_caught_up(group)) {
        return false;
    }
    // An agent with stations may merely be restarting.
    if (!self->has_stations && topic == TRAIT_SUMMARY &&
        clock_boottime_ns() < self->summary.yields_ns) {
        return false;
    }
    return register_is_writer(self, topic);
}

bool summary_writes_sensors(const struct agent_group *group)
{
    return writes(group, TRAIT_SENSORS);
}

void summary_renew_soon(struct agent_group *group)
{
    struct summary_topic *summary = &group->names->summary;
    summary->renew_ns = MIN(summary->renew_ns, clock_boottime_ns() + PAUSE_NS);
}

// An agent without `stations` learns only from the topic that there is one with them.
bool summary_open(struct group_register *self)
{
    if (!self->group->settings->has_summary) {
        return true;
    }
    return subscriptions_add(&self->subscriptions, register_topic(self, "summary", NULL).text,
                             true);
}

static void on_message(struct group_register *self, const struct actor_client_event *event)
{
    json_t *object =
        event->payload != NULL ? json_loadb(event->payload, event->len, 0, NULL) : NULL;
    const char *node = json_string_value(json_object_get(object, "node"));
    const bool has_stations = json_is_true(json_object_get(object, "stations"));
    if (node == NULL || strcmp(node, actor_link_name(self->link)) != 0) {
        int64_t left_ms = SUMMARY_LIFE_S * MS_PER_S;
        if (event->is_retained) {
            int64_t until_ms = utc_parse(json_string_value(json_object_get(object, "until")));
            left_ms = MIN(left_ms, until_ms - clock_realtime_ms());
        }
        self->summary.yields_ns = has_stations ? clock_boottime_ns() + left_ms * NS_PER_MS : 0;
        self->summary.renew_ns = 0;
    }
    json_decref(object);
}

bool summary_on_client(struct group_register *self, const struct actor_client_event *event)
{
    if (!self->group->settings->has_summary) {
        return false;
    }
    if (event->type == ACTOR_CLIENT_UP) {
        self->summary.renew_ns = 0;
    }
    if (!self->has_stations) {
        subscriptions_event(&self->subscriptions, event, clock_boottime_ns());
    }
    if (event->type != ACTOR_CLIENT_MESSAGE) {
        return false;
    }
    const char *rest = register_subtopic(self, event->topic, "summary");
    if (rest == NULL || rest[0] != '\0') {
        return false;
    }
    on_message(self, event);
    return true;
}

int64_t summary_run(struct group_register *self)
{
    struct summary_topic *summary = &self->summary;
    const int64_t now_ns = clock_boottime_ns();
    // Otherwise the stations' driver runs the subscriptions.
    if (!self->has_stations) {
        subscriptions_run(&self->subscriptions, self->client, now_ns);
    }
    if (!writes(self->group, TRAIT_SUMMARY)) {
        summary->renew_ns = 0;
        return REGISTER_NEVER;
    }
    const uint64_t revision = register_revision(self->group);
    if (revision == summary->revision && now_ns < summary->renew_ns) {
        return summary->renew_ns;
    }
    if (now_ns >= summary->checked_ns + PAUSE_NS) {
        json_t *object = summarize(self);
        const uint64_t hash = hash_of(object);
        if (hash != summary->hash || now_ns >= summary->renew_ns) {
            summary->renew_ns = publish(self, object) ? now_ns + RENEW_NS : 0;
        }
        json_decref(object);
        summary->hash = hash;
        summary->revision = revision;
        summary->checked_ns = now_ns;
    }
    return summary->checked_ns + PAUSE_NS;
}

// An agent that has not sent its traits yet may have the key.
static bool may_write(const struct register_row *agent)
{
    return (agent->traits & TRAIT_ROWS) != 0 ? (agent->traits & TRAIT_SUMMARY) != 0
                                             : agent->is_actord;
}

// The last writer clears the topic, so that subscribers need not wait for its expiry.
void summary_stop(struct group_register *self)
{
    if (self->summary.renew_ns == 0) {
        return;
    }
    FOR_ENTRIES (entry, &self->members.names) {
        bool is_other = strcmp(entry->name, actor_link_name(self->link)) != 0;
        if (is_other && entry->observed.is_present && may_write(&entry->row)) {
            return;
        }
    }
    actor_link_publish(self->link, register_topic(self, "summary", NULL).text, "", 0, true);
}
