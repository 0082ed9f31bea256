// SPDX-License-Identifier: MIT
#include "register_settings.h"

#include "asyncactor/transport.h"
#include "options.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { STATIONS_LIMIT = 1000000, EXPECTED_MAX_BYTES = 64 };

// --- Setters -------------------------------------------------------------------------------------

const char *option_add_watch(const struct option_value *value)
{
    return watches_add(&value->group->watches, value->text);
}

const char *option_set_stations_max(const struct option_value *value)
{
    if (value->number < 1 || value->number > STATIONS_LIMIT) {
        return "must be 1 to 1000000";
    }
    value->group->stations_max = (uint32_t)value->number;
    return NULL;
}

// --- Expected names ------------------------------------------------------------------------------

static int compare_names(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

bool settings_expects(const struct group_settings *group, const char *name)
{
    if (group->expected_count == 0) {
        return false;
    }
    return bsearch(&name, group->expected, group->expected_count, sizeof name, compare_names) !=
           NULL;
}

const char *option_add_expected(const struct option_value *value)
{
    struct group_settings *group = value->group;
    const size_t len = strlen(value->text);
    json_t *text = json_string(value->text); // NULL unless it is UTF-8
    bool is_name = text != NULL && len > 0 && len <= EXPECTED_MAX_BYTES;
    json_decref(text);
    for (const char *at = value->text; *at != '\0'; at++) {
        is_name &= (unsigned char)*at >= ' ' && strchr("/+#\x7f", *at) == NULL;
    }
    if (!is_name) {
        return "a name has 1 to 64 bytes of UTF-8, without /, +, # or control characters";
    }

    // The capacity is the next power of two, so the list is full whenever its length is one.
    size_t count = group->expected_count;
    if ((count & (count - 1)) == 0) {
        const char **names =
            reallocarray(group->expected, count > 0 ? 2 * count : 1, sizeof *names);
        if (names == NULL) {
            return "out of memory";
        }
        group->expected = names;
    }
    group->expected[group->expected_count++] = value->text;
    return NULL;
}

// Sorts the names once all are read, and drops the repeated ones.
static void sort_expected(struct group_settings *group)
{
    if (group->expected_count == 0) {
        return;
    }
    qsort(group->expected, group->expected_count, sizeof *group->expected, compare_names);

    uint32_t kept = 1;
    for (uint32_t i = 1; i < group->expected_count; i++) {
        if (strcmp(group->expected[i], group->expected[kept - 1]) != 0) {
            group->expected[kept++] = group->expected[i];
        }
    }
    group->expected_count = kept;
}

// --- Combinations --------------------------------------------------------------------------------

// A watch would take the agents' own messages for reports, and answer some with further ones.
static bool matches_own_topics(const struct settings *settings, const char *prefix,
                               const struct watch *watch)
{
    static const char *const endings[] = {"",          "/@",          "/event",      "/members",
                                          "/leader",   "/steady",     "/roster",     "/event/\1",
                                          "/state/\1", "/station/\1", "/verdict/\1", "/shards/\1",
                                          "/incident", "/register"};
    char topic[512];
    for (int i = 0; i < settings->group_count; i++) {
        for (size_t j = 0; j < sizeof endings / sizeof *endings; j++) {
            snprintf(topic, sizeof topic, "%s/%s%s", prefix, settings->groups[i].name, endings[j]);
            if (watch_matches(watch, topic)) {
                return true;
            }
        }
    }
    snprintf(topic, sizeof topic, "%s/@/\1", prefix); // \1 stands for any name
    return watch_matches(watch, topic);
}

const char *register_settings_complete(const struct settings *settings, const char *url,
                                       const char *prefix, struct group_settings *group)
{
    const struct actor_transport_info *info = actor_transport_describe(url);
    bool is_mqtt = info != NULL && info->ops->publish != NULL;
    sort_expected(group);
    group->has_stations |= group->watches.count > 0;
    group->has_summary |= settings->homeassistant_names;
    group->has_states |= group->has_stations || group->has_summary;
    // A station refuses these settings for a reason of its own.
    if (!group->has_states || settings->is_station) {
        return NULL;
    }
    if (settings->topics == TOPICS_NONE) {
        return "`summary`, `homeassistant-names`, `states`, `stations` and `watch` publish topics; "
               "remove `topics = none`";
    }
    if (!group->has_stations) {
        return is_mqtt || settings->events_to != NULL
                   ? NULL
                   : "`states` needs a broker, as do `summary` and `homeassistant-names`; use MQTT "
                     "as the `transport`, or set `events-to`";
    }
    if (!is_mqtt) {
        return "`stations` and `watch` need MQTT as the `transport`, since stations use a broker";
    }
    if (settings->events_to != NULL) {
        return "`stations` and `watch` publish on the stations' own broker; remove `events-to`";
    }
    if (settings->is_encrypted) {
        return "`stations` and `watch` cannot be used with a key, since stations have none; remove "
               "`key-file`, and protect the broker with logins";
    }
    for (int i = 0; i < group->watches.count; i++) {
        const struct watch *watch = &group->watches.all[i];
        if (!watch->is_auto &&
            matches_own_topics(settings, prefix != NULL ? prefix : "actor", watch)) {
            return "a `watch` matches the agent's own topics; name the devices' topics more "
                   "exactly";
        }
    }
    return NULL;
}
