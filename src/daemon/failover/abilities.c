// SPDX-License-Identifier: MIT
#include "abilities.h"

#include "placement/runner_table.h"
#include "service_state.h"

#include <stdio.h>

void abilities_update(json_t *abilities, const char *node, int runners, const json_t *announcement)
{
    if (json_object_size(abilities) >= ABILITIES_MAX && json_object_get(abilities, node) == NULL) {
        return;
    }
    const json_t *given = json_object_get(announcement, "names");
    json_t *names = json_array();
    for (size_t i = 0; i < json_array_size(given) && i < RUNNERS_MAX; i++) {
        if (condition_is_text(json_array_get(given, i), RUNNER_NAME_MAX)) {
            json_array_append(names, json_array_get(given, i));
        }
    }
    const struct condition condition = condition_read(announcement);
    json_object_set_new(abilities, node,
                        json_pack("{s:i, s:o, s:n}", "runners", runners, "names", names, "cause"));
    condition_write(&condition, json_object_get(abilities, node));
}

static size_t occurrences(const json_t *names, const json_t *name)
{
    size_t count = 0;
    for (size_t i = 0; i < json_array_size(names); i++) {
        count += (size_t)json_equal(json_array_get(names, i), name);
    }
    return count;
}

const char *abilities_first_missing(const json_t *member, const json_t *wanted)
{
    const json_t *names = json_object_get(member, "names");
    if (json_integer_value(json_object_get(member, "runners")) >
        (json_int_t)json_array_size(names)) {
        return NULL;
    }
    for (size_t i = 0; i < json_array_size(wanted); i++) {
        const json_t *name = json_array_get(wanted, i);
        if (occurrences(names, name) < occurrences(wanted, name)) {
            return json_string_value(name);
        }
    }
    return NULL;
}

void abilities_explain(const json_t *abilities, const char *node, const json_t *names, char *text,
                       size_t size)
{
    const json_t *member = json_object_get(abilities, node);
    const char *cause = json_string_value(json_object_get(member, "cause"));
    const char *missing = abilities_first_missing(member, names);
    if (cause != NULL) {
        snprintf(text, size, "no waiting runner is known there, because %s", cause);
    } else if (missing != NULL) {
        snprintf(text, size, "no waiting runner `%s` is known there", missing);
    } else {
        snprintf(text, size, "no waiting runner is known there for the service or a part of it");
    }
}
