// SPDX-License-Identifier: MIT
// Implements `actorctl history` and `actorctl notify --test`.
#include "ctl/cmd/columns.h"
#include "ctl/cmd/escape.h"
#include "ctl/cmd/handlers.h"
#include "ctl/cmd/rest.h"
#include "os/clock.h"

#include <unistd.h>

enum { POLL_US = 100000, DELIVERY_S = 10 };

static const char *text_of(const json_t *object, const char *key)
{
    return json_string_value(json_object_get(object, key));
}

static const char *delivery_note(const json_t *entry)
{
    if (json_is_true(json_object_get(entry, "abandoned"))) {
        return " [not delivered to every receiver]";
    }
    return json_is_false(json_object_get(entry, "sent")) ? " [not delivered yet]" : "";
}

static void print_incidents(const json_t *list)
{
    struct columns table = {
        .headings = {"TIME", "FROM", "TO", "KIND", "CAUSE", "OUTAGE", "SUMMARY"}};
    for (size_t i = json_array_size(list); i > 0; i--) {
        const json_t *entry = json_array_get(list, i - 1),
                     *outage = json_object_get(entry, "outage");
        char seconds[32];
        snprintf(seconds, sizeof seconds, "%.1f s", json_number_value(outage));
        columns_add(&table, text_of(entry, "began"));
        columns_add(&table, text_of(entry, "from"));
        columns_add(&table, text_of(entry, "to"));
        columns_add(&table,
                    json_is_true(json_object_get(entry, "planned")) ? "planned" : "unplanned");
        columns_add(&table, text_of(entry, "cause"));
        columns_add(&table, json_is_number(outage) ? seconds : NULL);
        json_t *summary = json_sprintf("%s%s", rest_text(entry, "summary"), delivery_note(entry));
        columns_add(&table, json_string_value(summary));
        json_decref(summary);
    }
    columns_print(&table, stdout, isatty(STDOUT_FILENO));
    columns_free(&table);
}

int cmd_history(const struct agent *agent, const struct args *args)
{
    int status = STATUS_USAGE;
    json_t *history = rest_group_call(agent, args, "GET", "/history", NULL, &status);
    if (history == NULL) {
        return status;
    }
    (args->is_json ? print_json : print_incidents)(json_object_get(history, "incidents"));
    json_decref(history);
    return STATUS_OK;
}

static bool is_waiting(const json_t *receiver)
{
    return json_is_true(json_object_get(receiver, "waiting"));
}

static int report_delivery(const json_t *receivers, bool is_json)
{
    int status = STATUS_OK;
    if (is_json) {
        print_json(receivers);
    }
    if (json_array_size(receivers) == 0) {
        return fail(STATUS_REFUSED, "nothing receives incidents on this host; add `on { event = "
                                    "incident ... }` to the group");
    }
    for (size_t i = 0; i < json_array_size(receivers); i++) {
        const json_t *receiver = json_array_get(receivers, i);
        const char *name = text_of(receiver, "name"), *error = text_of(receiver, "error");
        if (error != NULL || is_waiting(receiver)) {
            status = fail(STATUS_REFUSED, "%s: %s; see the agent's log", name,
                          error != NULL ? error : "no result yet");
        } else if (!is_json) {
            escape_print(stdout, name);
            puts(json_is_true(json_object_get(receiver, "unconfirmed"))
                     ? ": sent, but this broker reports no denial; check with a subscriber"
                     : ": delivered");
        }
    }
    return status;
}

int cmd_notify(const struct agent *agent, const struct args *args)
{
    if (!args->is_test) {
        return fail(STATUS_USAGE, "usage: actorctl [OPTION]... notify --test");
    }
    int status = STATUS_USAGE;
    double wait_s = args->timeout_s > 0 ? args->timeout_s : DELIVERY_S;
    int64_t until_ns = clock_boottime_ns() + (int64_t)(wait_s * 1e9);
    json_t *response = rest_group_call(agent, args, "POST", "/notify", json_null(), &status);
    for (bool waits = true; response != NULL && waits;) {
        json_decref(response);
        usleep(POLL_US);
        response = rest_group_call(agent, args, "GET", "/history", NULL, &status);
        const json_t *receivers = json_object_get(response, "receivers");
        waits = false;
        for (size_t i = 0; i < json_array_size(receivers) && clock_boottime_ns() < until_ns; i++) {
            waits |= is_waiting(json_array_get(receivers, i));
        }
    }
    if (response != NULL) {
        status = report_delivery(json_object_get(response, "receivers"), args->is_json);
    }
    json_decref(response);
    return status;
}
