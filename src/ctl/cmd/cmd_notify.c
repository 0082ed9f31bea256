// SPDX-License-Identifier: MIT
// Implements `actorctl notify --test`.
#include "base/os/clock.h"
#include "base/os/escape.h"
#include "handlers.h"
#include "rest.h"

#include <string.h>
#include <unistd.h>

enum { POLL_US = 100000, DELIVERY_S = 10 };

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
        return fail(STATUS_REFUSED,
                    "nothing receives incidents or alerts on this host; add `on { event = "
                    "incident ... }` or `on { event = alert ... }` to the group");
    }
    for (size_t i = 0; i < json_array_size(receivers); i++) {
        const json_t *receiver = json_array_get(receivers, i);
        const char *name = rest_text(receiver, "name");
        const char *error = json_string_value(json_object_get(receiver, "error"));
        const char *response = json_string_value(json_object_get(receiver, "response"));
        if (error != NULL && response != NULL) {
            status = fail(STATUS_REFUSED, "%s: %s: %s", name, error, response);
        } else if (error != NULL || is_waiting(receiver)) {
            status = fail(STATUS_REFUSED, "%s: %s; see the agent's log", name,
                          error != NULL ? error : "no result yet");
        } else if (!is_json) {
            escape_print(stdout, name);
            // A broker may acknowledge a message that its ACL then drops, even with MQTT 5.
            puts(strcmp(name, "topic") == 0 ? ": accepted by the broker" : ": delivered");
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
    double wait_s = args->timeout_s > 0 ? args->timeout_s : (double)DELIVERY_S;
    int64_t until_ns = clock_boottime_ns() + (int64_t)(wait_s * 1e9);
    json_t *response = rest_group_call(agent, args, "POST", "/notify", json_null(), &status);
    for (bool waits = true; response != NULL && waits;) {
        json_decref(response);
        usleep(POLL_US);
        response = rest_group_call(agent, args, "GET", "/notify", NULL, &status);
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
