// SPDX-License-Identifier: MIT
// Orders for the whole group. The agent carries them out, and these commands print its progress.
#include "base/os/clock.h"
#include "base/os/escape.h"
#include "ctl/cmd/handlers.h"
#include "ctl/cmd/rest.h"

#include <signal.h>
#include <string.h>
#include <unistd.h>

#define POLL_NS (50 * NS_PER_MS)

#define CONTINUES "the order continues, and stays in force once a host has stored it"

static void on_interrupt(int number)
{
    static const char line[] = "actorctl: " CONTINUES "; see `actorctl status`\n";
    (void)!write(STDERR_FILENO, line, sizeof line - 1);
    signal(number, SIG_DFL);
    raise(number);
}

static bool has_state(const json_t *order, const char *wanted)
{
    const char *state = json_string_value(json_object_get(order, "state"));
    return state != NULL && strcmp(state, wanted) == 0;
}

// Whether the agent has yet to learn where the service is.
static bool awaits_hosts(const json_t *order)
{
    const json_t *service = json_object_get(order, "service");
    return service != NULL && json_string_length(service) == 0;
}

// Prints the steps from `*printed` on. The last step of a failed order is its error.
static void print_steps(const json_t *order, bool is_quiet, size_t *printed)
{
    const json_t *steps = json_object_get(order, "steps");
    for (; *printed < json_array_size(steps); ++*printed) {
        const char *step = json_string_value(json_array_get(steps, *printed));
        if (has_state(order, "failed") && *printed + 1 == json_array_size(steps)) {
            fail(STATUS_REFUSED, "%s", step != NULL ? step : "");
        } else if (!is_quiet) {
            escape_print(stdout, step);
            putchar('\n');
            fflush(stdout);
        }
    }
}

// Prints the last line of a command that does not see its order end.
static int fail_unfinished(int status, const char *cause, const json_t *order)
{
    const char *service = rest_text(order, "service");
    return fail(status, "%s; see `actorctl status`%s%s", cause, service[0] != '\0' ? ". " : "",
                service);
}

// Takes `order`, the response to the request.
static int follow(const struct agent *agent, const struct args *args, const char *path,
                  json_t *order)
{
    json_int_t id = json_integer_value(json_object_get(order, "id"));
    int64_t end_ns = clock_boottime_ns() + (int64_t)(args->timeout_s * 1e9);
    int status = STATUS_IN_PROGRESS;
    size_t printed = 0;
    bool is_replaced = false;
    while (has_state(order, "running") && (args->timeout_s == 0 || clock_boottime_ns() < end_ns)) {
        json_decref(order);
        nanosleep(&(struct timespec){.tv_nsec = POLL_NS}, NULL);
        order = rest_call(agent, "GET", path, NULL, &status);
        if (order == NULL) {
            return fail(status, "an order that a host has stored stays in force");
        }
        is_replaced = json_integer_value(json_object_get(order, "id")) != id;
        if (!is_replaced) {
            print_steps(order, args->is_json, &printed);
        } else if (!awaits_hosts(order)) {
            break;
        }
    }
    if (is_replaced) {
        status = fail_unfinished(STATUS_REFUSED, "another order has followed", order);
    } else if (has_state(order, "running")) {
        status = fail_unfinished(STATUS_IN_PROGRESS, CONTINUES, order);
    } else {
        status = has_state(order, "done") ? STATUS_OK : STATUS_REFUSED;
    }
    if (args->is_json && !is_replaced) {
        print_json(order);
    }
    json_decref(order);
    return status;
}

int cmd_order(const struct agent *agent, const struct args *args)
{
    char path[512];
    int status = STATUS_REFUSED;
    const char *node = args->count > 0 ? args->arguments[0] : args->node;
    if (!rest_group_path(agent, args, "/order", path, sizeof path, &status)) {
        return status;
    }
    json_t *body = json_pack("{s:s, s:s*, s:s*, s:b}", "order", args->name, "node", node, "reason",
                             args->reason, "force", args->is_forced);
    if (json_object_size(body) != 2U + (node != NULL) + (args->reason != NULL)) {
        json_decref(body);
        return fail(STATUS_USAGE, "the node's name or the reason is not valid UTF-8");
    }
    signal(SIGINT, on_interrupt);
    signal(SIGTERM, on_interrupt);
    json_t *order = rest_call(agent, "POST", path, body, &status);
    return order != NULL ? follow(agent, args, path, order) : status;
}
