// SPDX-License-Identifier: MIT
// Event filters, and the conversion of an event to environment variables.
#include "hook_event.h"

#include "base/format/exact_json.h"
#include "base/os/clock.h"
#include "daemon/config/hook_spec.h"

#include <ctype.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PREFIX "ACTOR_"

json_t *hook_event_new(enum actor_event_type type, const char *group, const char *node)
{
    return json_pack("{s:s, s:s, s:s, s:s, s:f}", "event", hook_event_name(type), "group", group,
                     "node", node, "time", utc_text(clock_realtime_ms()).text, "mono",
                     (double)clock_boottime_ns() / 1e9);
}

static bool has_event(uint64_t events, enum actor_event_type type)
{
    return (events >> type & 1) != 0;
}

bool hook_event_matches(uint64_t events, enum actor_event_type type)
{
    return has_event(events, type) ||
           (type == ACTOR_EVENT_DETAG && has_event(events, ACTOR_EVENT_UNTAG));
}

char *hook_event_json(uint64_t events, enum actor_event_type type, const char *json)
{
    if (has_event(events, type)) {
        return strdup(json);
    }
    json_t *event = json_loads(json, JSON_ALLOW_NUL, NULL);
    json_object_set_new(event, "event", json_string(actor_event_name(ACTOR_EVENT_UNTAG)));
    json_object_set_new(event, "reason", json_string(actor_event_name(type)));
    char *text = exact_json_dumps(event, 0);
    json_decref(event);
    return text;
}

static char *make_variable(const char *key, const json_t *value)
{
    // A variable cannot hold U+0000, so a string with that character is passed as JSON.
    const char *string = json_string_value(value);
    bool is_plain = string != NULL && strlen(string) == json_string_length(value);
    char *text = is_plain ? NULL : exact_json_dumps(value, 0);
    const char *shown = is_plain ? string : text;
    char *variable = NULL;
    if (shown == NULL || asprintf(&variable, PREFIX "%s=%s", key, shown) < 0) {
        variable = NULL;
    }
    for (char *at = variable; at != NULL && *at != '='; at++) {
        *at = (char)(*at == '-' ? '_' : toupper((unsigned char)*at));
    }
    free(text);
    return variable;
}

char **hook_event_environment(const char *json)
{
    json_t *event = json_loads(json, JSON_ALLOW_NUL, NULL);
    size_t inherited = 0;
    while (environ[inherited] != NULL) {
        inherited++;
    }
    char **environment = calloc(inherited + json_object_size(event) + 1, sizeof *environment);
    if (environment != NULL) {
        const char *key;
        json_t *value;
        size_t count = 0;
        for (size_t i = 0; i < inherited; i++) {
            if (strncmp(environ[i], PREFIX, strlen(PREFIX)) != 0) {
                environment[count++] = strdup(environ[i]);
            }
        }
        json_object_foreach(event, key, value)
        {
            environment[count++] = make_variable(key, value);
        }
    }
    json_decref(event);
    return environment;
}

void hook_event_free_environment(char **environment)
{
    for (char **item = environment; item != NULL && *item != NULL; item++) {
        free(*item);
    }
    free(environment);
}
