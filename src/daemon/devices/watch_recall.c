// SPDX-License-Identifier: MIT
#include "watch_recall.h"

#include "base/util/time_units.h"
#include "daemon/devices/rules/watch_reading.h"

#include <jansson.h>
#include <string.h>
#include <sys/param.h>

enum {
    WILDCARD_WAIT_MS = 2000, // for the retained messages that a wildcard does get
    BATCH_MS = 500,
    ENTRIES_PER_BATCH = 4096,
    PAUSE_FIRST_S = 60,
    REFUSED_PAUSE_S = 15,
    LOSSES_MAX = 10,
};

void watch_recall_start(struct watch_recall *recall, int64_t now_ns)
{
    recall->due_ns = MAX(now_ns + WILDCARD_WAIT_MS * NS_PER_MS, recall->paused_ns);
    recall->next = 0;
    recall->is_refused = false;
}

void watch_recall_note_will(struct watch_recall *recall, int64_t now_ns)
{
    // The present pass goes on, so that a stream of wills cannot keep it from the last entries.
    recall->is_repeated = recall->due_ns != 0;
    if (!recall->is_repeated) {
        recall->due_ns = now_ns + BATCH_MS * NS_PER_MS;
        recall->next = 0;
    }
}

bool watch_recall_lose(struct watch_recall *recall, int64_t now_ns)
{
    const bool is_suspect = recall->count > 0;
    if (is_suspect) {
        recall->has_failed = true;
        recall->paused_ns = now_ns + (PAUSE_FIRST_S * NS_PER_S << recall->losses);
        recall->losses = MIN(recall->losses + 1, LOSSES_MAX);
    }
    recall->due_ns = 0;
    recall->count = 0;
    return is_suspect;
}

bool watch_recall_has(const struct watch_recall *recall, const char *topic)
{
    for (int i = 0; i < recall->count; i++) {
        if (strcmp(recall->topics[i], topic) == 0) {
            return true;
        }
    }
    return false;
}

static bool lacks_word(const struct register_entry *entry)
{
    if (entry->key == 0 || entry->row.state == NAME_FORGOTTEN || entry->observed.for_s != 0) {
        return false;
    }
    return !entry->observed.is_present && entry->station.retained == NAME_UNKNOWN;
}

struct register_entry *watch_recall_find_presence(const struct watches *watches,
                                                  const struct name_register *names,
                                                  const char *topic)
{
    const char *marker = strstr(topic, "/@/");
    if (marker == NULL || strchr(marker + strlen("/@/"), '/') != NULL) {
        return NULL;
    }
    const struct watch *watch = watches_find(watches, topic);
    if (watch == NULL || watch_read_word(watch, topic, "", 0) != NAME_OFFLINE) {
        return NULL;
    }

    char name[WATCH_TEXT_BYTES];
    struct register_entry *entry =
        watch_name(watch, topic, name) ? register_find(names, name) : NULL;
    return entry != NULL && lacks_word(entry) ? entry : NULL;
}

// Returns whether the entry's will is to be checked, which happens once.
static bool take_will(struct register_entry *entry)
{
    const bool is_unchecked = entry->station.is_will_unchecked;
    entry->station.is_will_unchecked = false;
    return is_unchecked && entry->key != 0 && entry->observed.is_present;
}

// Unsubscribing from it would end that watch.
static bool is_filter(const struct watches *watches, const char *topic)
{
    for (int i = 0; i < watches->count; i++) {
        if (strcmp(watches->all[i].topic, topic) == 0) {
            return true;
        }
    }
    return false;
}

uint64_t watch_recall_lose_checks(struct watch_recall *recall, const struct watches *watches)
{
    uint64_t suspects = 0;
    for (int at = recall->answers; at < recall->count; at++) {
        const char *topic = recall->topics[at];
        for (int i = 0; i < watches->count; i++) {
            // The broker has already granted a topic that is a filter.
            if (watch_matches(&watches->all[i], topic) && !is_filter(watches, topic)) {
                suspects |= UINT64_C(1) << i;
            }
        }
    }
    recall->due_ns = 0;
    recall->count = 0;
    return suspects;
}

// Adds the stored topic, or at most one for each section.
static void add_topics(struct watch_recall *recall, const struct watches *watches, uint64_t granted,
                       const struct register_entry *entry)
{
    json_t *details = entry->details != NULL ? json_loads(entry->details, 0, NULL) : NULL;
    char topic[WATCH_TEXT_BYTES];
    for (int i = 0; i < watches->count; i++) {
        if ((granted >> i & 1) == 0 ||
            !watch_word_topic(&watches->all[i], entry->name, details, topic)) {
            continue;
        }
        // A new connection has just asked for a topic that is a filter.
        const bool is_needed = recall->is_for_wills || !is_filter(watches, topic);
        if (is_needed && !watch_recall_has(recall, topic)) {
            memcpy(recall->topics[recall->count++], topic, strlen(topic) + 1);
        }
    }
    json_decref(details);
}

int64_t watch_recall_run(struct watch_recall *recall, const struct watches *watches,
                         uint64_t granted, struct name_register *names, struct actor_client *client,
                         int64_t now_ns)
{
    if (recall->due_ns == 0) {
        return REGISTER_NEVER;
    }
    if (now_ns < recall->due_ns) {
        return recall->due_ns;
    }
    while (recall->count > 0) {
        const char *topic = recall->topics[--recall->count];
        if (!is_filter(watches, topic)) {
            actor_client_unsubscribe(client, topic);
        }
    }
    if (recall->next >= names->used && recall->is_repeated) {
        recall->is_repeated = false;
        recall->next = 0;
    }
    if (recall->next >= names->used && recall->is_refused) {
        watch_recall_start(recall, now_ns + REFUSED_PAUSE_S * NS_PER_S);
        return recall->due_ns;
    }
    if (recall->next >= names->used) {
        recall->has_failed = false;
        recall->due_ns = 0;
        recall->losses = 0;
        return REGISTER_NEVER;
    }
    const uint32_t end = recall->next + ENTRIES_PER_BATCH;
    while (recall->next < names->used && recall->next < end && recall->count < RECALL_BATCH) {
        struct register_entry *entry = &names->entries[recall->next++];
        if (recall->is_for_wills ? take_will(entry) : lacks_word(entry)) {
            add_topics(recall, watches, granted, entry);
        }
    }
    recall->answers = 0;
    for (int i = 0; i < recall->count; i++) {
        actor_client_subscribe(client, recall->topics[i]);
    }
    recall->due_ns = now_ns + BATCH_MS * NS_PER_MS;
    return recall->due_ns;
}
