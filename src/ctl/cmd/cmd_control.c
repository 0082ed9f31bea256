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
        char why[WHY_MAX_BYTES];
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

static json_t *read_changes(const struct wishes *wishes, enum status *status)
{
    json_t *changes = json_object();
    for (int i = 0; i < wishes->count; i++) {
        if (!add_change(changes, wishes->arguments[i], status)) {
            json_decref(changes);
            return NULL;
        }
    }
    return changes;
}

static enum status send_to(const struct agent *agent, const struct wishes *wishes,
                           const char *method, const char *resource, json_t *body)
{
    enum status status = STATUS_REFUSED;
    char path[512];
    if (!find_group_path(agent, wishes, resource, path, sizeof path, &status)) {
        json_decref(body);
        return status;
    }
    json_t *group = exchange(agent, method, path, body, &status);
    if (group == NULL) {
        return status;
    }
    if (wishes->is_json) {
        print_json(group);
    }
    json_decref(group);
    return STATUS_OK;
}

// --- One row for each command --------------------------------------------------------------------

static json_t *argument_text(const struct wishes *wishes, enum status *status)
{
    (void)status;
    return json_string(wishes->count > 0 ? wishes->arguments[0] : "");
}

static json_t *argument_json(const struct wishes *wishes, enum status *status)
{
    return read_json(wishes->arguments[0], status);
}

static json_t *yes(const struct wishes *wishes, enum status *status)
{
    (void)wishes;
    (void)status;
    return json_true();
}

static json_t *no_or_drain(const struct wishes *wishes, enum status *status)
{
    (void)status;
    return wishes->drains ? json_string("drain") : json_false();
}

enum status tell_agent(const struct agent *agent, const struct wishes *wishes)
{
    static const struct {
        const char *method, *resource;
        json_t *(*body)(const struct wishes *wishes, enum status *status); // NULL on error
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
    assert(told[wishes->command].body != NULL);
    json_t *body = told[wishes->command].body(wishes, &status);
    return body != NULL ? send_to(agent, wishes, told[wishes->command].method,
                                  told[wishes->command].resource, body)
                        : status;
}
