// SPDX-License-Identifier: MIT
// The events and state topics of the register.
#include "group_register.h"

#include "daemon/register/store/register_text.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

// The stored details are compact, and grow by their blanks in an event.
enum { EXTRA_BYTES = 2 * REPORT_MAX_BYTES };

struct register_topic register_topic(const struct group_register *self, const char *level,
                                     const char *name)
{
    struct register_topic topic;
    if (name != NULL) {
        snprintf(topic.text, sizeof topic.text, "%s/%s/%s", self->topic, level, name);
    } else {
        snprintf(topic.text, sizeof topic.text, "%s/%s", self->topic, level);
    }
    return topic;
}

struct actor_event register_event(const struct group_register *self, const struct change *change)
{
    return (struct actor_event){.type = change->is_join ? ACTOR_EVENT_JOIN : ACTOR_EVENT_LEAVE,
                                .group = self->group->settings->name,
                                .node = actor_link_name(self->link),
                                .time_ms = change->time.ms,
                                .mono_ns = change->time.ns,
                                .member = change->member,
                                .reason = name_reason_text(change->reason)};
}

json_t *register_absence_json(const struct register_row *row)
{
    json_t *object = json_object();
    if (row->absent_s != 0) {
        json_object_set_new(object, "absent", json_integer(row->absent_s));
    }
    if (row->cause != ABSENCE_UNKNOWN) {
        json_object_set_new(object, "cause", json_string(absence_cause_text(row->cause)));
    }
    if (row_has_left_earlier(row)) {
        json_object_set_new(object, "earlier", json_true());
    }
    return object;
}

// Returns the keys that an event on the topic has about its name's absence.
static json_t *absence_keys(const struct group_register *self, const struct actor_event *event,
                            const struct register_entry *station)
{
    if (station != NULL) {
        return register_absence_json(&station->row);
    }
    if (event->type != ACTOR_EVENT_LEAVE) {
        return json_object();
    }

    const struct register_entry *member = register_find(&self->members.names, event->member);
    if (member == NULL || !member_has_left_earlier(member)) {
        return json_object();
    }
    return json_pack("{s:b}", "earlier", true);
}

void register_add_tags(json_t *event, const struct register_entry *station)
{
    if (station->details != NULL) {
        json_t *details = json_loads(station->details, 0, NULL);
        json_object_set(event, "tags", json_object_get(details, "tags"));
        json_decref(details);
    }
}

// Writes the event with further keys. Returns false if it is too long.
static bool encode(const struct group_register *self, const struct actor_event *event, uint64_t id,
                   const struct register_entry *station,
                   char json[ACTOR_EVENT_JSON_MAX + EXTRA_BYTES])
{
    const int len = actor_event_json(event, json, ACTOR_EVENT_JSON_MAX);
    if (len <= 0) {
        return false;
    }

    json_t *keys = json_object();
    if (station != NULL) {
        json_object_set_new(keys, "station", json_true());
    }
    json_object_set_new(keys, "id", json_sprintf("%016" PRIx64, id));
    json_object_update_new(keys, absence_keys(self, event, station));
    if (station != NULL) {
        register_add_tags(keys, station);
    }

    // The keys replace the event's closing brace, and a blank replaces their opening one.
    const size_t keys_len = json_dumpb(keys, json + len, EXTRA_BYTES - 1, 0);
    json_decref(keys);
    if (keys_len == 0 || keys_len >= EXTRA_BYTES) {
        return false;
    }
    json[len - 1] = ',';
    json[len] = ' ';
    json[(size_t)len + keys_len] = '\0';
    return true;
}

bool register_publish(struct group_register *self, const struct actor_event *event, uint64_t id,
                      const struct register_entry *station)
{
    const struct register_topic topic = register_topic(self, "event", NULL);
    char json[ACTOR_EVENT_JSON_MAX + EXTRA_BYTES];
    if (!encode(self, event, id, station, json)) {
        return false;
    }
    if (station != NULL) {
        return register_send(self, topic.text, json, strlen(json), 0) == ACTOR_OK;
    }
    return actor_link_publish(self->link, topic.text, json, strlen(json), false) == ACTOR_OK;
}

json_t *register_describe(const struct register_entry *entry)
{
    const struct register_row *row = &entry->row;
    int64_t seen_ms = row->seen_ms;
    if (row->state == NAME_ONLINE) {
        seen_ms = entry->observed.seen_ms;
    }
    json_t *seen = seen_ms != 0 ? json_string(utc_text(seen_ms).text) : json_null();
    json_t *object = json_pack("{s:s, s:s, s:o}", "state", name_state_text(row->state), "since",
                               utc_text(row->since_ms).text, "seen", seen);
    if (row_has_left_earlier(row)) {
        json_object_set_new(object, "earlier", json_true());
    }
    if (row->state == NAME_OFFLINE) {
        json_object_set_new(object, "reason", json_string(name_reason_text(row->reason)));
    } else if (row->state == NAME_ASLEEP && row->for_s != 0) {
        int64_t until_ms = row->seen_ms + row->for_s * MS_PER_S;
        json_object_set_new(object, "until", json_string(utc_text(until_ms).text));
    }
    return object;
}

// Adds the tags for which the state topic has room.
static void add_tags(json_t *state, const char *details_text)
{
    json_t *details = json_loads(details_text, 0, NULL);
    json_t *all = json_object_get(details, "tags");
    if (json_object_size(all) > 0) {
        json_object_set(state, "tags", all);
    }
    if (json_dumpb(state, NULL, 0, 0) > STATE_MAX_BYTES) {
        json_object_set_new(state, "tags", json_object());
        json_t *tags = json_object_get(state, "tags"), *value;
        const char *key;
        json_object_foreach(all, key, value)
        {
            json_object_set(tags, key, value);
            if (json_dumpb(state, NULL, 0, 0) > STATE_MAX_BYTES) {
                json_object_del(tags, key);
            }
        }
    }
    json_decref(details);
}

bool register_write_state(struct group_register *self, const struct register_entry *entry,
                          bool is_station)
{
    char text[STATE_MAX_BYTES];
    size_t len = 0;
    if (entry->row.state != NAME_FORGOTTEN) {
        json_t *state = register_describe(entry);
        json_object_set_new(state, "node", json_string(actor_link_name(self->link)));
        if (is_station) {
            json_object_update_new(state, json_pack("{s:b, s:I, s:I}", "station", true, "serial",
                                                    (json_int_t)entry->row.serial, "for",
                                                    (json_int_t)entry->row.for_s));
        }
        if (is_station && entry->details != NULL) {
            add_tags(state, entry->details);
        }
        len = json_dumpb(state, text, sizeof text, 0);
        json_decref(state);
        if (len == 0 || len > sizeof text) {
            return false;
        }
    }
    return register_send(self, register_topic(self, "state", entry->name).text, text, len,
                         ACTOR_PUBLISH_RETAINED) == ACTOR_OK;
}
