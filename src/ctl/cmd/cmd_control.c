// SPDX-License-Identifier: MIT
#include "cmd_control.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

// Parses JSON. On an error, prints a message, sets `*status` and returns NULL.
static json_t *read_json(const char *text, enum status *status)
{
    json_t *json = json_loads(text, JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);
    if (json == NULL) {
        char why[ERROR_MAX_BYTES];
        snprintf(why, sizeof why, "%.200s is no JSON (a text needs quotes: '\"text\"')", text);
        *status = fail(STATUS_USAGE, why);
    }
    return json;
}

// Reads "KEY=VALUE".
static bool add_change(json_t *changes, const char *text, enum status *status)
{
    char key[64];
    size_t len = strcspn(text, "=");
    if (text[len] == '\0' || len == 0 || len >= sizeof key) {
        *status = fail(STATUS_USAGE, "write KEY=VALUE, such as cycle=5");
        return false;
    }
    snprintf(key, sizeof key, "%.*s", (int)len, text);
    json_t *value = read_json(text + len + 1, status);
    return value != NULL && json_object_set_new(changes, key, value) == 0;
}

static json_t *read_changes(const struct args *args, enum status *status)
{
    json_t *changes = json_object();
    for (int i = 0; i < args->count; i++) {
        if (!add_change(changes, args->arguments[i], status)) {
            json_decref(changes);
            return NULL;
        }
    }
    return changes;
}

static enum status send_to(const struct agent *agent, const struct args *args, const char *method,
                           const char *resource, json_t *body)
{
    enum status status = STATUS_REFUSED;
    char path[512];
    if (!rest_group_path(agent, args, resource, path, sizeof path, &status)) {
        json_decref(body);
        return status;
    }
    json_t *group = rest_call(agent, method, path, body, &status);
    if (group == NULL) {
        return status;
    }
    if (args->is_json) {
        print_json(group);
    }
    json_decref(group);
    return STATUS_OK;
}

// --- One row for each command --------------------------------------------------------------------

static json_t *argument_text(const struct args *args, enum status *status)
{
    (void)status;
    return json_string(args->count > 0 ? args->arguments[0] : "");
}

static json_t *argument_json(const struct args *args, enum status *status)
{
    return read_json(args->arguments[0], status);
}

static json_t *yes(const struct args *args, enum status *status)
{
    (void)args;
    (void)status;
    return json_true();
}

static json_t *no_or_drain(const struct args *args, enum status *status)
{
    (void)status;
    return args->drains ? json_string("drain") : json_false();
}

enum status cmd_control(const struct agent *agent, const struct args *args)
{
    static const struct {
        const char *method, *resource;
        json_t *(*body)(const struct args *args, enum status *status); // NULL on error
    } told[COMMANDS] = {
        [COMMAND_VALUE] = {"PUT", "/value", argument_json},
        [COMMAND_ENABLE] = {"PUT", "/enabled", yes},
        [COMMAND_DISABLE] = {"PUT", "/enabled", no_or_drain},
        [COMMAND_DRAIN] = {"PUT", "/drained", yes},
        [COMMAND_HANDOVER] = {"PUT", "/handover", argument_text},
        [COMMAND_EPOCH] = {"PUT", "/epoch", argument_json},
        [COMMAND_AWAY] = {"PUT", "/away", argument_json},
        [COMMAND_SET] = {"PUT", "/parameters", read_changes},
        [COMMAND_TELL] = {"POST", "/tell", argument_json},
    };
    enum status status = STATUS_USAGE;
    assert(told[args->command].body != NULL);
    json_t *body = told[args->command].body(args, &status);
    return body != NULL ? send_to(agent, args, told[args->command].method,
                                  told[args->command].resource, body)
                        : status;
}
