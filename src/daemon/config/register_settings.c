// SPDX-License-Identifier: MIT
#include "register_settings.h"

#include "asyncactor/transport.h"
#include "format/duration.h"
#include "options.h"
#include "util/time_units.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { EVERY_MAX_S = 604800, STATIONS_LIMIT = 1000000, EXPECTED_MAX_BYTES = 64 };

const char *const watch_keys[] = {"topic", "every", NULL};

// --- Filters -------------------------------------------------------------------------------------

const char *watch_match(const struct watch *watch, const char *topic)
{
    const char *filter = watch->topic, *name = NULL;
    while (*filter != '#') {
        if (*filter == '+') {
            name = name != NULL ? name : topic;
            topic += strcspn(topic, "/");
            filter++;
        } else if (*topic == '\0') {
            return *filter == '\0' || strcmp(filter, "/#") == 0 ? name : NULL;
        } else if (*filter++ != *topic++) {
            return NULL;
        }
    }
    return name;
}

static const char *filter_error(const char *filter)
{
    if (strchr(filter, '+') == NULL) {
        return "the topic needs a + in the place of the device's name, as in tele/+/LWT";
    }
    for (const char *at = filter; *at != '\0'; at++) {
        bool begins_level = at == filter || at[-1] == '/';
        bool ends_level = at[1] == '\0' || at[1] == '/';
        if ((unsigned char)*at < ' ' || *at == '\x7f') {
            return "the topic must have no control characters";
        }
        if (*at == '+' && !(begins_level && ends_level)) {
            return "a + must be a whole level of the topic";
        }
        if (*at == '#' && !(begins_level && at[1] == '\0')) {
            return "a # must be the whole last level of the topic";
        }
    }
    return NULL;
}

// --- Setters -------------------------------------------------------------------------------------

static const char *parse_watch(json_t *object, struct watch *watch)
{
    const char *topic;
    json_t *every = NULL;
    int64_t every_ns;
    if (json_unpack(object, "{ss s?o !}", "topic", &topic, "every", &every) != 0) {
        return "needs a `topic`, and may have `every`";
    }
    double seconds = json_number_value(every);
    if (json_is_string(every) && duration_parse(json_string_value(every), &every_ns)) {
        seconds = (double)every_ns / NS_PER_S;
    }
    if (every != NULL && (seconds < 1 || seconds > EVERY_MAX_S)) {
        return "`every` must be 1 to 604800 seconds";
    }
    watch->every_s = (uint32_t)seconds;
    watch->every_s += watch->every_s < seconds; // rounded up
    if (snprintf(watch->topic, sizeof watch->topic, "%s", topic) >= (int)sizeof watch->topic) {
        return "the topic must have at most 255 bytes";
    }
    return filter_error(topic);
}

const char *option_add_watch(const struct option_value *value)
{
    struct group_settings *group = value->group;
    if (group->watch_count == WATCHES_MAX) {
        return "a group has at most 16 watches";
    }
    if (group->watches == NULL) {
        group->watches = calloc(WATCHES_MAX, sizeof *group->watches);
    }
    if (group->watches == NULL) {
        return "out of memory";
    }
    json_t *object = value->text[0] == '{' ? json_loads(value->text, 0, NULL)
                                           : json_pack("{s:s}", "topic", value->text);
    const char *error = parse_watch(object, &group->watches[group->watch_count]);
    json_decref(object);
    group->watch_count += error == NULL;
    return error;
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
    if (settings_expects(group, value->text)) {
        return NULL;
    }
    const char **names = reallocarray(group->expected, group->expected_count + 1, sizeof *names);
    if (names == NULL) {
        return "out of memory";
    }
    uint32_t at = group->expected_count++;
    for (; at > 0 && strcmp(names[at - 1], value->text) > 0; at--) {
        names[at] = names[at - 1];
    }
    names[at] = value->text;
    group->expected = names;
    return NULL;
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
            if (watch_match(watch, topic) != NULL) {
                return true;
            }
        }
    }
    snprintf(topic, sizeof topic, "%s/@/\1", prefix); // \1 stands for any name
    return watch_match(watch, topic) != NULL;
}

const char *register_settings_complete(const struct settings *settings, const char *url,
                                       const char *prefix, struct group_settings *group)
{
    const struct actor_transport_info *info = actor_transport_describe(url);
    bool is_mqtt = info != NULL && info->ops->publish != NULL;
    group->has_stations |= group->watch_count > 0;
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
    for (int i = 0; i < group->watch_count; i++) {
        if (matches_own_topics(settings, prefix != NULL ? prefix : "actor", &group->watches[i])) {
            return "a `watch` matches the agent's own topics; name the devices' topics more "
                   "exactly";
        }
    }
    return NULL;
}
