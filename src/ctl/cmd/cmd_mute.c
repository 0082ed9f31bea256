// SPDX-License-Identifier: MIT
// Implements `actorctl mute` and `unmute` with names.
#include "base/format/duration.h"
#include "base/os/escape.h"
#include "handlers.h"
#include "rest.h"

#include <math.h>

// Returns the response, or NULL with the exit status in `*status`.
static json_t *send_words(const struct agent *agent, const struct args *args, const char *resource,
                          int *status)
{
    json_t *words = json_array();
    for (int i = 0; i < args->count; i++) {
        if (json_array_append_new(words, json_string(args->arguments[i])) != 0) {
            json_decref(words);
            *status = fail(STATUS_USAGE, "a name or tag must be valid UTF-8");
            return NULL;
        }
    }
    json_t *body = json_pack("{s:o, s:o*}", "names", words, "for",
                             args->for_s > 0 ? json_real(args->for_s) : NULL);
    json_t *response = rest_group_call(agent, args, "POST", resource, body, status);
    print_warnings(response);
    return response;
}

static void print_count(const char *verb, const json_t *response)
{
    const json_int_t count = json_integer_value(json_object_get(response, "count"));
    printf("%s %" JSON_INTEGER_FORMAT " name%s", verb, count, count == 1 ? "" : "s");
}

// The reply states the length, since a bare number counts as seconds.
static void print_length(double seconds)
{
    static const struct {
        double seconds;
        const char *name;
    } units[] = {{86400, "d"}, {3600, "h"}, {60, "min"}, {1, "s"}};
    int i = 0;
    while (units[i].seconds > 1 && fmod(seconds, units[i].seconds) > 0) {
        i++;
    }
    printf(" (for %.10g %s)", seconds / units[i].seconds, units[i].name);
}

int cmd_mute(const struct agent *agent, const struct args *args)
{
    int status = STATUS_USAGE;
    if (args->count == 0 && args->for_s > 0) {
        return fail(STATUS_USAGE, "--for needs the names or tags to mute, such as site=south");
    }
    json_t *response = send_words(agent, args, "/mute", &status);
    if (response == NULL && args->doubted_unit != NULL) {
        return fail(status,
                    "%s counts as a name, since it is no unit of --for; those are " DURATION_UNITS,
                    args->doubted_unit);
    }
    if (response == NULL) {
        return status;
    }
    if (args->is_json) {
        print_json(response);
    } else {
        const char *until = rest_text(response, "until");
        print_count("muted", response);
        fputs(" until ", stdout);
        escape_print(stdout, until[0] != '\0' ? until : "`actorctl unmute`");
        if (args->for_s > 0) {
            print_length(args->for_s);
        }
        putchar('\n');
    }
    json_decref(response);
    return STATUS_OK;
}

int cmd_unmute(const struct agent *agent, const struct args *args)
{
    int status = STATUS_USAGE;
    json_t *response = send_words(agent, args, "/unmute", &status);
    if (response == NULL) {
        return status;
    }
    if (args->is_json) {
        print_json(response);
    } else {
        print_count("unmuted", response);
        putchar('\n');
    }
    json_decref(response);
    return STATUS_OK;
}
