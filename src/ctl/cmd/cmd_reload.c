// SPDX-License-Identifier: MIT
// actorctl reload: makes the agent read its configuration again, and reports the result.
#include "base/os/clock.h"
#include "base/os/escape.h"
#include "base/util/time_units.h"
#include "handlers.h"
#include "rest.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

enum { TIMEOUT_S = 300 }; // a reload may wait for a service to stop
enum { SERVE_TIMEOUT_S = 30 };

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

static void print_report(const json_t *report, const char *result, bool is_dry_run)
{
    const json_t *item;
    size_t i;
    json_array_foreach(json_object_get(report, "left"), i, item)
    {
        print_line("group ", item,
                   is_dry_run ? " would be left, which stops its service on this node"
                              : " was left, so this node gave up its roles in that group");
    }
    if (json_array_size(json_object_get(report, "left")) > 0) {
        puts("if you have changed cycle or gap: a running group keeps its own until \"actorctl "
             "set\"");
    }
    json_array_foreach(json_object_get(report, "warnings"), i, item)
    {
        print_line("warning: ", item, "");
    }
    json_array_foreach(json_object_get(report, "errors"), i, item)
    {
        fail(STATUS_REFUSED, "%s", text_of(item));
    }
    if (strcmp(result, "applied") == 0) {
        puts(is_dry_run ? "the agent would accept the new settings"
                        : "the new settings are in force");
    } else if (strcmp(result, "restarting") == 0) {
        print_line(is_dry_run ? "the agent would stop all services and restart, because "
                              : "the agent restarts, because ",
                   json_object_get(report, "cause"), " has changed");
    } else if (strcmp(result, "refused") == 0) {
        fail(STATUS_REFUSED, "the old settings stay in force");
    }
}

// Returns what `actorctl serve` has done or would do. Returns NULL if the agent cannot be asked,
// because the reload has closed this listener, and if `serve` is silent at a real reload, which is
// only a warning.
static json_t *ask_serve(const struct agent *agent, const struct args *args, json_t *report)
{
    char error_text[ERROR_MAX_BYTES];
    long status = 0;
    struct agent limited = *agent;
    limited.response_timeout_s =
        args->timeout_s > 0 ? (long)ceil(args->timeout_s) : SERVE_TIMEOUT_S;
    int64_t end_ns = clock_boottime_ns() + limited.response_timeout_s * NS_PER_S * 9 / 10;
    const char *path = args->is_dry_run ? "/v1/reload/services?preview=1" : "/v1/reload/services";
    char *body = http_request_send(&limited, "POST", path, "{}", &status, error_text);
    json_t *result = body != NULL && status == 200 ? json_loads(body, 0, NULL) : NULL;
    free(body);
    if (result == NULL && clock_boottime_ns() >= end_ns) {
        if (args->is_dry_run) {
            return json_pack("{s:[], s:[s]}", "changes", "errors",
                             "it has not answered in time; see its log");
        }
        json_object_update_missing_new(report, json_pack("{s:[]}", "warnings"));
        json_array_append_new(json_object_get(report, "warnings"),
                              json_string("actorctl serve has not answered in time; see its log"));
    }
    return result;
}

static void print_services(const json_t *services, bool is_dry_run)
{
    const json_t *changes = json_object_get(services, "changes");
    const json_t *errors = json_object_get(services, "errors");
    const json_t *warnings = json_object_get(services, "warnings");
    for (size_t i = 0; i < json_array_size(warnings); i++) {
        print_line("warning: ", json_array_get(warnings, i), "");
    }
    if (json_array_size(changes) > 0) {
        printf("if this host runs the service, actorctl serve %s:\n",
               is_dry_run ? "would do this" : "now does this");
    } else if (is_dry_run && json_array_size(errors) == 0) {
        puts(json_integer_value(json_object_get(services, "servers")) > 0
                 ? "actorctl serve would restart nothing"
                 : "no actorctl serve is connected to the agent");
    }
    for (size_t i = 0; i < json_array_size(changes); i++) {
        print_line("  ", json_array_get(changes, i), "");
    }
    for (size_t i = 0; i < json_array_size(errors); i++) {
        fail(STATUS_REFUSED, "actorctl serve has not taken the new services: %s",
             text_of(json_array_get(errors, i)));
    }
}

int cmd_reload(const struct agent *agent, const struct args *args)
{
    int status = STATUS_REFUSED;
    struct agent long_wait = *agent;
    long_wait.response_timeout_s = args->timeout_s > 0 ? (long)ceil(args->timeout_s) : TIMEOUT_S;
    json_t *report =
        rest_call(&long_wait, "POST", args->is_dry_run ? "/v1/reload/preview" : "/v1/reload",
                  json_object(), &status);
    if (report == NULL) {
        return status;
    }
    const char *result = text_of(json_object_get(report, "result"));
    bool is_accepted = strcmp(result, "applied") == 0 || strcmp(result, "restarting") == 0;
    // A restarting agent cannot be asked.
    if (args->is_dry_run ? is_accepted : strcmp(result, "applied") == 0) {
        json_object_set_new(report, "services", ask_serve(agent, args, report)); // ignores NULL
    }
    const json_t *services = json_object_get(report, "services");
    is_accepted &= json_array_size(json_object_get(services, "errors")) == 0;
    if (args->is_json) {
        print_json(report);
    } else {
        print_report(report, result, args->is_dry_run);
        if (services != NULL) {
            print_services(services, args->is_dry_run);
        }
    }
    json_decref(report);
    return is_accepted ? STATUS_OK : STATUS_REFUSED;
}
