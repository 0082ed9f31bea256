// SPDX-License-Identifier: MIT
#include "overview.h"

#include "base/os/escape.h"
#include "ctl/cmd/cmd_check.h"
#include "ctl/cmd/rest.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

// Prints one line, with control characters escaped.
__attribute__((format(printf, 1, 2))) static void print_line(const char *format, ...)
{
    char *text;
    va_list args;
    va_start(args, format);
    if (vasprintf(&text, format, args) >= 0) {
        escape_print(stdout, text);
        free(text);
    }
    va_end(args);
    putchar('\n');
}

// An agent knows only its own host's resources. The verdict names one that is down on the leader.
static void print_service(const json_t *service)
{
    const json_t *addresses = json_object_get(service, "addresses"), *resource;
    const char *node = rest_text(service, "node");
    bool is_starting = json_is_true(json_object_get(service, "starting"));
    size_t i;
    print_line("  service: %s on %s", is_starting ? "not up" : "runs",
               node[0] != '\0' ? node : "no host");
    json_array_foreach(json_object_get(service, "resources"), i, resource)
    {
        const char *kind = rest_text(resource, "kind"), *state = rest_text(resource, "state");
        size_t count = strcmp(kind, "vip") == 0 ? json_array_size(addresses) : 0;
        for (size_t j = 0; j < count; j++) {
            print_line("    vip %s: %s on this host",
                       json_string_value(json_array_get(addresses, j)), state);
        }
        if (count == 0) {
            print_line("    %s %s: %s on this host", kind, rest_text(resource, "name"), state);
        }
    }
}

static void print_standbys(const json_t *group)
{
    const json_t *host;
    size_t i;
    json_array_foreach(json_object_get(group, "hosts"), i, host)
    {
        const char *name = rest_text(host, "name");
        bool is_able = json_is_true(json_object_get(host, "able"));
        if (strcmp(name, rest_text(group, "steady")) != 0) {
            print_line("  standby %s: %s", name, is_able ? "ready" : rest_text(host, "reason"));
        }
    }
}

static void print_voting(const json_t *voting)
{
    const json_t *cause;
    size_t i;
    if (rest_text(voting, "witness")[0] != '\0') {
        print_line("  witness: %s", rest_text(voting, "witness"));
    }
    print_line("  redundancy: %s", rest_text(voting, "redundancy"));
    json_array_foreach(json_object_get(voting, "causes"), i, cause)
    {
        print_line("    %s -> %s", rest_text(cause, "text"), rest_text(cause, "remedy"));
    }
}

static void print_mode(const json_t *mode)
{
    const char *name = rest_text(mode, "name"), *reason = rest_text(mode, "reason");
    if (name[0] != '\0' && strcmp(name, "running") != 0) {
        print_line("  mode: %s by %s%s%s", name, rest_text(mode, "issuer"),
                   reason[0] != '\0' ? ": " : "", reason);
        print_line("    -> `actorctl %s` ends that",
                   strcmp(name, "paused") == 0 ? "resume" : "start");
    }
}

static json_int_t count_of(const json_t *counts, const char *key)
{
    return json_integer_value(json_object_get(counts, key));
}

void overview_print_station_counts(const json_t *counts)
{
    printf("%" JSON_INTEGER_FORMAT " online, %" JSON_INTEGER_FORMAT " asleep, %" JSON_INTEGER_FORMAT
           " offline",
           json_integer_value(json_object_get(counts, "online")),
           json_integer_value(json_object_get(counts, "asleep")),
           json_integer_value(json_object_get(counts, "offline")));
    if (count_of(counts, "muted") > 0) {
        printf(" (%" JSON_INTEGER_FORMAT " muted)", count_of(counts, "muted"));
    }
    putchar('\n');
}

// The group counts all names, and the stations among them.
static void print_member_counts(const json_t *names, const json_t *stations)
{
    const json_int_t muted = count_of(names, "muted") - count_of(stations, "muted");
    const json_int_t missing =
        count_of(names, "missing") - count_of(stations, "offline") + count_of(stations, "muted");
    if (missing > 0) {
        printf("  members: %" JSON_INTEGER_FORMAT " missing (see `actorctl members --all`)\n",
               missing);
    }
    if (muted > 0) {
        printf("  members: %" JSON_INTEGER_FORMAT " offline and muted (see `actorctl mute`)\n",
               muted);
    }
}

void overview_warn_if_outdated(const json_t *object)
{
    if (rest_text(object, "outdated")[0] != '\0') {
        fail(STATUS_OK,
             "this list may be outdated: %s (see `actorctl status`, or ask another agent)",
             rest_text(object, "outdated"));
    }
}

void overview_print(const json_t *group)
{
    const json_t *verdict = json_object_get(group, "verdict");
    const json_t *incident = json_object_get(group, "last_incident");
    check_print_verdict(rest_text(group, "group"), verdict);
    print_mode(json_object_get(verdict, "mode"));
    if (json_is_true(json_object_get(group, "quiet"))) {
        print_line("  quiet station %s", rest_text(group, "node"));
    } else if (json_is_true(json_object_get(group, "station"))) {
        const char *holder = rest_text(group, "leader");
        print_line("  station %s; turn holder: %s", rest_text(group, "node"),
                   holder[0] != '\0' ? holder : "none");
    }
    if (json_is_object(json_object_get(group, "stations"))) {
        fputs("  stations: ", stdout);
        overview_print_station_counts(json_object_get(group, "stations"));
    }
    print_member_counts(json_object_get(group, "names"), json_object_get(group, "stations"));
    if (json_is_object(json_object_get(group, "service"))) {
        print_service(json_object_get(group, "service"));
        print_standbys(group);
    }
    if (json_is_object(json_object_get(group, "voting"))) {
        print_voting(json_object_get(group, "voting"));
    }
    if (json_is_object(incident)) {
        print_line("  last incident: %s %s", rest_text(incident, "began"),
                   rest_text(incident, "summary"));
    }
}

bool overview_has_role(const json_t *group, const char *role)
{
    return !json_is_false(json_object_get(json_object_get(group, "uses"), role));
}
