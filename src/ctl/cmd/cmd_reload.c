// SPDX-License-Identifier: MIT
// actorctl reload: makes the agent read its configuration again, and reports the result.
#include "escape.h"
#include "handlers.h"
#include "rest.h"

#include <math.h>
#include <string.h>

enum { TIMEOUT_S = 300 }; // a reload may wait for a service to stop

static const char *text_of(const json_t *json)
{
    return json_is_string(json) ? json_string_value(json) : "";
}

static void print_line(const char *before, const json_t *text, const char *after)
{
    fputs(before, stdout);
    escape_print(stdout, text_of(text));
    puts(after);
}

static void print_report(const json_t *report, const char *result)
{
    const json_t *item;
    size_t i;
    json_array_foreach(json_object_get(report, "left"), i, item)
    {
        print_line("group ", item, " was left, so this node gave up its roles in that group");
    }
    if (json_array_size(json_object_get(report, "left")) > 0) {
        puts("a running group keeps its cycle and gap; change those with \"actorctl set\"");
    }
    json_array_foreach(json_object_get(report, "errors"), i, item)
    {
        fail(STATUS_REFUSED, "%s", text_of(item));
    }
    if (strcmp(result, "applied") == 0) {
        puts("the new settings are in force");
    } else if (strcmp(result, "restarting") == 0) {
        print_line("the agent restarts, because ", json_object_get(report, "cause"),
                   " has changed");
    } else if (strcmp(result, "refused") == 0) {
        fail(STATUS_REFUSED, "the old settings stay in force");
    }
}

int cmd_reload(const struct agent *agent, const struct args *args)
{
    int status = STATUS_REFUSED;
    struct agent long_wait = *agent;
    long_wait.response_timeout_s = args->timeout_s > 0 ? (long)ceil(args->timeout_s) : TIMEOUT_S;
    json_t *report = rest_call(&long_wait, "POST", "/v1/reload", json_object(), &status);
    if (report == NULL) {
        return status;
    }
    const char *result = text_of(json_object_get(report, "result"));
    bool is_accepted = strcmp(result, "applied") == 0 || strcmp(result, "restarting") == 0;
    if (args->is_json) {
        print_json(report);
    } else {
        print_report(report, result);
    }
    json_decref(report);
    return is_accepted ? STATUS_OK : STATUS_REFUSED;
}
