// SPDX-License-Identifier: MIT
#include "follow_text.h"

#include "base/os/clock.h"

#include <jansson.h>
#include <string.h>

enum { NUMBER_MAX = 100000000 };

static const char *get_text(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text != NULL ? text : "";
}

static bool get_number(const json_t *object, const char *key, uint32_t *number)
{
    const json_t *value = json_object_get(object, key);
    double found = json_is_number(value) ? json_number_value(value) : -1;
    if (found < 0 || found > (double)NUMBER_MAX) {
        return false;
    }
    *number = (uint32_t)found;
    return true;
}

bool follow_parse_state(const void *payload, size_t len, struct followed_state *state)
{
    *state = (struct followed_state){.state = NAME_FORGOTTEN};
    if (len == 0) {
        return true;
    }
    json_t *object = json_loadb(payload, len, 0, NULL);
    const int word = name_state_parse(get_text(object, "state"));
    const bool is_valid = word >= NAME_ONLINE && word <= NAME_OFFLINE;
    if (is_valid) {
        state->state = (enum name_state)word;
        state->since_ms = utc_parse(get_text(object, "since"));
        state->is_station = json_is_true(json_object_get(object, "station"));
    }
    if (word == NAME_OFFLINE) {
        state->is_earlier = json_is_true(json_object_get(object, "earlier"));
        const char *reason = get_text(object, "reason");
        snprintf(state->reason, sizeof state->reason, "%.*s",
                 (int)strspn(reason, "abcdefghijklmnopqrstuvwxyz-"), reason);
    }
    json_decref(object);
    return is_valid;
}

bool follow_parse_summary(const void *payload, size_t len, struct followed_summary *summary)
{
    *summary = (struct followed_summary){0};
    if (len == 0) {
        return true;
    }
    uint32_t online = 0, asleep = 0, for_s = 0;
    json_t *object = json_loadb(payload, len, 0, NULL);
    bool is_valid =
        get_number(object, "online", &online) && get_number(object, "asleep", &asleep) &&
        get_number(object, "offline", &summary->offline) && get_number(object, "for", &for_s);
    summary->joined = online + asleep;
    summary->for_ms = (int64_t)for_s * MS_PER_S;
    summary->until_ms = utc_parse(get_text(object, "until"));
    summary->has_stations = json_is_true(json_object_get(object, "stations"));
    snprintf(summary->writer, sizeof summary->writer, "%s", get_text(object, "node"));
    json_decref(object);
    return is_valid;
}
