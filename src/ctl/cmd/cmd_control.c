// SPDX-License-Identifier: MIT
// Commands that change the state of a group.
#include "base/format/duration.h"
#include "base/os/clock.h"
#include "handlers.h"
#include "rest.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

enum { STORAGE_POLL_NS = 20000000, STORAGE_TIMEOUT_S = 20 };

// Parses JSON. On an error, prints a message and returns NULL.
static json_t *read_json(const char *text)
{
    json_t *json = json_loads(text, JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);
    if (json == NULL) {
        fail(STATUS_USAGE, "%.200s is not valid JSON (a string needs quotes: '\"text\"')", text);
    }
    return json;
}

// Parses a number of seconds, or a time with units. On an error, prints a message and returns NULL.
static json_t *read_seconds(const char *text)
{
    int64_t ns;
    json_t *json = duration_parse(text, &ns) ? json_real((double)ns / 1e9)
                                             : json_loads(text, JSON_DECODE_ANY, NULL);
    if (json == NULL) {
        fail(STATUS_USAGE, "%.200s is not a number of seconds, or a time such as 500ms, 20s or 5m",
             text);
    }
    return json;
}

// Parses "KEY=VALUE", where VALUE is a time or JSON, and adds the pair to `changes`.
static bool add_change(json_t *changes, const char *text)
{
    char key[64];
    size_t len = strcspn(text, "=");
    if (text[len] == '\0' || len == 0 || len >= sizeof key) {
        fail(STATUS_USAGE, "expected KEY=VALUE, such as cycle=5");
        return false;
    }
    snprintf(key, sizeof key, "%.*s", (int)len, text);
    bool is_time = strcmp(key, "cycle") == 0 || strcmp(key, "gap") == 0;
    json_t *value = is_time ? read_seconds(text + len + 1) : read_json(text + len + 1);
    return value != NULL && json_object_set_new(changes, key, value) == 0;
}

static json_t *read_changes(const struct args *args)
{
    json_t *changes = json_object();
    for (int i = 0; i < args->count; i++) {
        if (!add_change(changes, args->arguments[i])) {
            json_decref(changes);
            return NULL;
        }
    }
    return changes;
}

// Sends `body` to one of the group's resources, and takes ownership of it. A NULL `body` means that
// the arguments could not be parsed, and yields a usage error.
static int send_to(const struct agent *agent, const struct args *args, const char *method,
                   const char *resource, json_t *body)
{
    if (body == NULL) {
        return STATUS_USAGE;
    }
    int status = STATUS_REFUSED;
    json_t *group = rest_group_call(agent, args, method, resource, body, &status);
    if (group == NULL) {
        return status;
    }
    print_warnings(group);
    if (args->is_json) {
        print_json(group);
    }
    json_decref(group);
    return STATUS_OK;
}

int cmd_value(const struct agent *agent, const struct args *args)
{
    return send_to(agent, args, "PUT", "/value", read_json(args->arguments[0]));
}

static bool has_service(const json_t *group)
{
    return json_is_object(json_object_get(group, "service"));
}

static bool is_unstored(const json_t *group, const char *key, const char *cause)
{
    return strcmp(rest_text(json_object_get(group, "unstored"), key), cause) == 0;
}

// Sets a resource that must survive a power cut, and waits until it is on disk.
static int store(const struct agent *agent, const struct args *args, const char *resource,
                 json_t *body)
{
    if (body == NULL) {
        return STATUS_USAGE;
    }
    const char *key = resource + strlen("/");
    int status = STATUS_REFUSED;
    int64_t end_ns = clock_boottime_ns() + STORAGE_TIMEOUT_S * NS_PER_S;
    json_t *group = rest_group_call(agent, args, "PUT", resource, body, &status);
    while (is_unstored(group, key, "writing") && clock_boottime_ns() < end_ns) {
        json_decref(group);
        nanosleep(&(struct timespec){.tv_nsec = STORAGE_POLL_NS}, NULL);
        group = rest_group_call(agent, args, "GET", "", NULL, &status);
    }
    if (group == NULL) {
        return status;
    }
    status = STATUS_OK;
    if (is_unstored(group, key, "writing") || is_unstored(group, key, "failed")) {
        status = fail(STATUS_REFUSED,
                      "the change is in force, but not on disk, so a reboot may undo it; repair "
                      "the state directory (see the agent's log), and repeat the command");
    } else if (args->is_json) {
        print_json(group);
    }
    if (is_unstored(group, key, "no-directory") && strcmp(args->name, "disable") == 0) {
        fail(STATUS_OK, "warning: the change is not stored, so a restart enables the host: the "
                        "agent has no state directory (set STATE_DIRECTORY)");
    }
    json_decref(group);
    return status;
}

static bool leads_service(const json_t *group)
{
    const json_t *mode = json_object_get(json_object_get(group, "verdict"), "mode");
    return has_service(group) && strcmp(rest_text(mode, "name"), "running") == 0 &&
           strcmp(rest_text(group, "steady"), rest_text(group, "node")) == 0;
}

// Whether the service should run, and no host but `node` (NULL: the agent's) can run it.
static bool is_last_host(const json_t *group, const char *node)
{
    const json_t *hosts = json_object_get(group, "hosts");
    const json_t *mode = json_object_get(json_object_get(group, "verdict"), "mode");
    node = node != NULL ? node : rest_text(group, "node");
    for (size_t i = 0; i < json_array_size(hosts); i++) {
        const json_t *host = json_array_get(hosts, i);
        if (json_is_true(json_object_get(host, "able")) &&
            strcmp(rest_text(host, "name"), node) != 0) {
            return false;
        }
    }
    return has_service(group) && strcmp(rest_text(mode, "name"), "running") == 0;
}

static int set_enabled(const struct agent *agent, const struct args *args, command_fn *send_order)
{
    bool enables = strcmp(args->name, "enable") == 0;
    int status = STATUS_REFUSED;
    json_t *before = rest_group_call(agent, args, "GET", "", NULL, &status);
    if (before == NULL) {
        return status;
    }
    if (args->node != NULL) {
        status = send_order(agent, args);
    } else {
        status = store(agent, args, "/enabled",
                       args->drains ? json_string("drain") : json_boolean(enables));
    }
    if (status == STATUS_OK && !enables && is_last_host(before, args->node)) {
        fail(STATUS_OK,
             "warning: no other host of the group %s is able to take over, so the service may run "
             "nowhere until `actorctl enable`; see `actorctl status`",
             rest_text(before, "group"));
    } else if (status == STATUS_OK && !enables && args->node == NULL && leads_service(before)) {
        fail(STATUS_OK, "the service is stopping on %s, and a standby is able to take over",
             rest_text(before, "node"));
    }
    json_decref(before);
    return status;
}

int control_set_enabled(const struct agent *agent, const struct args *args, command_fn *send_order)
{
    if (args->node != NULL && args->drains) {
        return fail(STATUS_USAGE,
                    "run --drain on the node itself, because it then receives no orders");
    }
    if (!args->is_for_all) {
        return set_enabled(agent, args, send_order);
    }
    if (args->group != NULL) {
        return fail(STATUS_USAGE, "--all means all groups, so it excludes --group");
    }
    int status = STATUS_REFUSED;
    json_t *state = rest_call(agent, "GET", "/v1/groups", NULL, &status);
    const json_t *groups = json_object_get(state, "groups");
    status = state != NULL ? STATUS_OK : status;
    for (size_t i = 0; i < json_array_size(groups); i++) {
        struct args one = *args;
        one.group = json_string_value(json_object_get(json_array_get(groups, i), "group"));
        int result = set_enabled(agent, &one, send_order);
        if (result != STATUS_OK) {
            status = fail(result, "that concerns the group %s", one.group);
        }
    }
    json_decref(state);
    return status;
}

int cmd_drain(const struct agent *agent, const struct args *args)
{
    return send_to(agent, args, "PUT", "/drained", json_true());
}

int cmd_handover(const struct agent *agent, const struct args *args)
{
    if (args->is_steady) {
        return cmd_handover_steady(agent, args);
    }
    int status = send_to(agent, args, "PUT", "/handover",
                         json_string(args->count > 0 ? args->arguments[0] : ""));
    json_t *group =
        status == STATUS_OK ? rest_group_call(agent, args, "GET", "", NULL, &(int){0}) : NULL;
    // In a strict group, the turn and the steady role move together.
    if (has_service(group) && !json_is_object(json_object_get(group, "strict"))) {
        fail(STATUS_OK, "only the turn has moved; `actorctl move` moves the service");
    }
    json_decref(group);
    return status;
}

int cmd_epoch(const struct agent *agent, const struct args *args)
{
    return store(agent, args, "/epoch", read_json(args->arguments[0]));
}

int cmd_solo(const struct agent *agent, const struct args *args)
{
    if (!args->abandons_others) {
        return fail(STATUS_USAGE, "the service runs twice if another voter can still lead; make "
                                  "sure that none can, and confirm with --lose-quorum");
    }
    return send_to(agent, args, "PUT", "/solo", json_true());
}

int cmd_away(const struct agent *agent, const struct args *args)
{
    return send_to(agent, args, "PUT", "/away", read_seconds(args->arguments[0]));
}

int cmd_set(const struct agent *agent, const struct args *args)
{
    return send_to(agent, args, "PUT", "/parameters", read_changes(args));
}

int cmd_tell(const struct agent *agent, const struct args *args)
{
    return send_to(agent, args, "POST", "/tell", read_json(args->arguments[0]));
}

int cmd_forget(const struct agent *agent, const struct args *args)
{
    json_t *body = json_pack("{s:s}", "name", args->arguments[0]);
    if (body == NULL) {
        return fail(STATUS_USAGE, "the name is not valid UTF-8");
    }
    return send_to(agent, args, "POST", "/forget", body);
}
