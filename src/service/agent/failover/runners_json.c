// SPDX-License-Identifier: MIT
#include "runners_json.h"

#include "service/rules/service_state.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

// Prefix of the messages in which a node announces its runners. It distinguishes them from messages
// that other programs send through actor_tell().
static const char message_prefix[] = "runners:";

json_t *runners_names(const char *names)
{
    json_t *array = json_array();
    for (const char *name = names; *name != '\0'; name += strcspn(name, "\n") + 1) {
        json_array_append_new(array, json_stringn(name, strcspn(name, "\n")));
    }
    return array;
}

size_t runners_json_encode(const struct announcement *status, char *text, size_t size)
{
    size_t skip = sizeof message_prefix - 1, len = 0;
    size_t room = MAX(size, skip) - skip;
    json_t *message = json_pack("{s:i, s:i, s:i, s:i, s:s*}", "count", status->count, "prefer",
                                status->prefer, "backoff", status->backoff_ms, "for",
                                status->for_ms, "ask", status->asks ? status->asked : NULL);
    json_t *names = runners_names(status->names);
    json_object_set(message, "names", names);
    condition_write(&status->condition, message);
    if (status->troubles != 0) {
        json_object_set_new(message, "troubles", json_integer(status->troubles));
    }
    if (status->is_new) {
        json_object_set_new(message, "new", json_true());
    }
    if (status->is_settled) {
        json_object_set_new(message, "settled", json_true());
    }
    memcpy(text, message_prefix, skip);
    while ((len = json_dumpb(message, text + skip, room, JSON_COMPACT)) > room &&
           (json_array_remove(names, 0) == 0 || condition_shorten(message))) {
    }
    json_decref(names);
    json_decref(message);
    return len > 0 && len <= room ? skip + len : 0;
}

static int number_of(const json_t *object, const char *key)
{
    json_int_t number = json_integer_value(json_object_get(object, key));
    return (int)MIN(MAX(number, 0), ANNOUNCEMENT_NUMBER_MAX);
}

json_t *runners_json_parse(const void *payload, size_t len, const char *prefix)
{
    size_t skip = strlen(prefix);
    if (len <= skip || memcmp(payload, prefix, skip) != 0) {
        return NULL;
    }
    return json_loadb((const char *)payload + skip, len - skip, JSON_DECODE_ANY, NULL);
}

bool runners_json_decode(const void *payload, size_t len, struct announcement *status)
{
    json_t *json = runners_json_parse(payload, len, message_prefix);
    if (json == NULL) {
        return false;
    }
    const char *asked = json_string_value(json_object_get(json, "ask"));
    *status = (struct announcement){.count = number_of(json, "count"),
                                    .prefer = number_of(json, "prefer"),
                                    .backoff_ms = number_of(json, "backoff"),
                                    .for_ms = number_of(json, "for"),
                                    .is_new = json_is_true(json_object_get(json, "new")),
                                    .is_settled = json_is_true(json_object_get(json, "settled")),
                                    .troubles = number_of(json, "troubles"),
                                    .asks = asked != NULL,
                                    .condition = condition_read(json)};
    snprintf(status->asked, sizeof status->asked, "%s", asked != NULL ? asked : "");
    const json_t *name;
    size_t i;
    json_array_foreach(json_object_get(json, "names"), i, name)
    {
        if (condition_is_text(name, RUNNER_NAME_MAX)) {
            host_add_name(status->names, json_string_value(name));
        }
    }
    json_decref(json);
    return true;
}
