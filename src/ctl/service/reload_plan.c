// SPDX-License-Identifier: MIT
#include "reload_plan.h"

#include "service.h"

#include <stdio.h>
#include <string.h>

enum { LINES_MAX = 128 }; // so that they fit into one request

static bool is_kind(const json_t *resource, const char *kind)
{
    const char *name = json_string_value(json_object_get(resource, "kind"));
    return name != NULL && strcmp(name, kind) == 0;
}

bool reload_plan_is_same(json_t *old, json_t *next)
{
    static const char *const watch_keys[] = {"interval", "timeout", "timeouts"};
    json_t *a = json_copy(old), *b = json_copy(next);
    for (size_t i = 0; is_kind(old, "ocf") && i < sizeof watch_keys / sizeof *watch_keys; i++) {
        json_object_del(a, watch_keys[i]);
        json_object_del(b, watch_keys[i]);
    }
    bool is_same = json_equal(a, b);
    json_decref(a);
    json_decref(b);
    return is_same;
}

static void add_line(json_t *lines, const char *group, const char *action, const json_t *resource)
{
    char line[200];
    if (is_kind(resource, "check") || json_array_size(lines) > LINES_MAX) {
        return;
    }
    snprintf(line, sizeof line, "group %s: %s %s %s", group, action,
             json_string_value(json_object_get(resource, "kind")),
             json_string_value(json_object_get(resource, "name")));
    json_array_append_new(lines, json_array_size(lines) < LINES_MAX ? service_plain_text(line)
                                                                    : json_string("and more"));
}

// Returns the index of the resource in `list` that can continue as `resource`, or one beyond the
// list. `*position` counts the resources other than addresses that have been asked for.
static size_t find_counterpart(const json_t *list, json_t *resource, size_t *position)
{
    size_t count = json_array_size(list), addresses = 0;
    while (addresses < count && !is_kind(json_array_get(list, addresses), "vip")) {
        addresses++;
    }
    if (is_kind(resource, "vip")) {
        return addresses;
    }
    size_t index = *position < addresses ? *position : *position + 1;
    ++*position;
    return reload_plan_is_same(json_array_get(list, index), resource) ? index : count;
}

void reload_plan_describe(const char *group, const json_t *old, const json_t *next, json_t *lines)
{
    const json_t *before = json_object_get(old, "resources");
    const json_t *after = json_object_get(next, "resources");
    bool is_kept[SEQUENCE_ITEMS_MAX] = {false}, is_old[SEQUENCE_ITEMS_MAX] = {false};
    size_t position = 0;
    for (size_t i = 0; i < json_array_size(after); i++) {
        json_t *resource = json_array_get(after, i);
        size_t index = find_counterpart(before, resource, &position);
        bool is_address = is_kind(resource, "vip");
        if (index < json_array_size(before)) {
            is_kept[index] = is_old[i] = true;
        } else if (!is_address) {
            break;
        }
        if (is_address && is_old[i] && !json_equal(resource, json_array_get(before, index))) {
            add_line(lines, group, "update", resource);
        }
    }
    for (size_t i = json_array_size(before); i > 0; i--) {
        if (!is_kept[i - 1]) {
            add_line(lines, group, "stop", json_array_get(before, i - 1));
        }
    }
    for (size_t i = 0; i < json_array_size(after); i++) {
        if (!is_old[i]) {
            add_line(lines, group, "start", json_array_get(after, i));
        }
    }
}
