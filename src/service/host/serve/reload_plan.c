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

// Whether later resources are restarted with this one. Addresses change under a running service.
static bool is_dependency(const json_t *resource)
{
    return !is_kind(resource, "vip") && !is_kind(resource, "check");
}

// Returns the index of a resource in `before` that can continue as `resource`, or -1.
static int find_origin(const json_t *before, json_t *resource, const bool *is_kept, bool is_ordered)
{
    for (size_t i = 0; i < json_array_size(before); i++) {
        json_t *old = json_array_get(before, i);
        if (is_kept[i]) {
            continue;
        }
        if (reload_plan_is_same(old, resource) ||
            (is_kind(old, "vip") && is_kind(resource, "vip"))) {
            return (int)i;
        }
        if (is_ordered && is_dependency(old) && is_dependency(resource)) {
            break;
        }
    }
    return -1;
}

void reload_plan_match(const json_t *before, const json_t *after, bool is_ordered, int *origins)
{
    bool is_kept[SEQUENCE_ITEMS_MAX] = {false}, is_intact = true;
    for (size_t i = 0; i < json_array_size(after); i++) {
        json_t *resource = json_array_get(after, i);
        bool may_continue = is_intact || is_kind(resource, "check");
        origins[i] = may_continue ? find_origin(before, resource, is_kept, is_ordered) : -1;
        if (origins[i] >= 0) {
            is_kept[origins[i]] = true;
        } else if (is_ordered && is_dependency(resource)) {
            is_intact = false;
        }
    }
}

static void describe_watchdog(const char *group, const json_t *old, const json_t *next,
                              json_t *lines)
{
    const char *change = "change the watchdog at the service's next start";
    if (old == NULL || next == NULL) {
        change = old == NULL ? "arm the watchdog" : "disarm the watchdog";
    }
    if (old != next && !json_equal(old, next) && json_array_size(lines) < LINES_MAX) {
        json_array_append_new(lines, json_sprintf("group %s: %s", group, change));
    }
}

void reload_plan_describe(const char *group, const json_t *old, const json_t *next, json_t *lines)
{
    const json_t *before = json_object_get(old, "resources");
    const json_t *after = json_object_get(next, "resources");
    bool is_kept[SEQUENCE_ITEMS_MAX] = {false};
    int origins[SEQUENCE_ITEMS_MAX] = {0};
    reload_plan_match(before, after, true, origins);
    for (size_t i = 0; i < json_array_size(after); i++) {
        json_t *resource = json_array_get(after, i);
        if (origins[i] < 0) {
            continue;
        }
        is_kept[origins[i]] = true;
        if (!reload_plan_is_same(json_array_get(before, (size_t)origins[i]), resource)) {
            add_line(lines, group, "update", resource);
        }
    }
    for (size_t i = json_array_size(before); i > 0; i--) {
        if (!is_kept[i - 1]) {
            add_line(lines, group, "stop", json_array_get(before, i - 1));
        }
    }
    describe_watchdog(group, json_object_get(old, "watchdog"), json_object_get(next, "watchdog"),
                      lines);
    for (size_t i = 0; i < json_array_size(after); i++) {
        if (origins[i] < 0) {
            add_line(lines, group, "start", json_array_get(after, i));
        }
    }
}
