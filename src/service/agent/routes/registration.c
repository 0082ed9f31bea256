// SPDX-License-Identifier: MIT
#include "registration.h"

#include "daemon/api/auth.h"

#include "base/os/clock.h"
#include "base/util/time_units.h"
#include "daemon/agent/agent.h"
#include "daemon/base/log.h"
#include "daemon/config/raw_values.h"
#include "service/agent/failover/cron_driver.h"
#include "service/agent/failover/holds.h"
#include "service/agent/failover/runners.h"
#include "service/agent/incidents/incidents.h"
#include "service/agent/operate/orders_driver.h"
#include "service/rules/service_state.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { GRACE_MAX_MS = 86400000 };

static bool is_id(const char *id)
{
    size_t len = strspn(id, "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.-");
    return len > 0 && len <= RUNNER_ID_MAX && id[len] == '\0';
}

// An invalid name is ignored, because it is no reason to keep a service from running.
static const char *name_of(const struct request *request)
{
    const char *name = request_query(request, "name");
    json_t *text = name != NULL ? json_string(name) : NULL;
    bool is_valid = condition_is_text(text, RUNNER_NAME_MAX);
    json_decref(text);
    return is_valid ? name : "";
}

// A job of `actorctl run --no-wait` is no part of the service.
static bool is_service(const struct agent_group *group, const char *id)
{
    const struct runner_entry *item = NULL;
    while ((item = runners_next(group, item)) != NULL && strcmp(item->id, id) != 0) {
    }
    return item != NULL && !item->is_once;
}

// Returns an error message, or NULL on success.
static const char *add(struct agent_group *group, const struct request *request,
                       struct stream *stream)
{
    const char *grace = request_query(request, "grace");
    char *end = NULL;
    long long grace_ms = grace != NULL ? strtoll(grace, &end, 10) : -1;
    if (grace != NULL &&
        (end == grace || *end != '\0' || grace_ms < 0 || grace_ms > GRACE_MAX_MS)) {
        return "grace must be 0 to 86400000 ms";
    }
    const char *id = request_query(request, "runner"), *order = request_query(request, "order");
    if (!is_id(id)) {
        return "the runner's id must be 1 to 32 letters, digits, dots or hyphens";
    }
    if (!auth_may_change(group->agent, request)) {
        return "registration over TCP needs --token-file";
    }
    if (raw_values_lack_transport(group->agent->settings->raw_values)) {
        return "a runner" NEEDS_TRANSPORT;
    }
    struct runner_entry runner = {.grace_ns = grace_ms * NS_PER_MS,
                                  .is_once = request_query(request, "once") != NULL,
                                  .is_prompt = request_query(request, "prompt") != NULL,
                                  .is_confined = request_query(request, "confined") != NULL,
                                  .takes_orders = request_query(request, "orders") != NULL,
                                  .connection = stream};
    snprintf(runner.id, sizeof runner.id, "%s", id);
    snprintf(runner.name, sizeof runner.name, "%s", name_of(request));
    runner.is_server = strcmp(runner.name, "serve") == 0;
    if (order != NULL) {
        runner.order = strcmp(order, "address") == 0 ? RUNNER_ADDRESS : RUNNER_SERVICE;
    }
    if (is_service(group, id)) {
        incidents_runner_returned(group);
    }
    cron_driver_add(group, &runner);
    if (!runners_add(group, &runner)) {
        return "too many runners; stop some, or use another agent";
    }
    orders_driver_notify(group, NULL);
    holds_review(group);
    return NULL;
}

const char *registration_open(struct agent_group *group, const struct request *request,
                              struct stream *stream)
{
    const char *cause = add(group, request, stream);
    if (cause != NULL) {
        log_printf(ACTOR_LOG_WARNING, "group %s: cannot register a runner: %s",
                   group->settings->name, cause);
    }
    return cause;
}

void registration_close(struct agent *agent, const struct stream *stream)
{
    for (struct agent_group *group = NULL; (group = agent_next_group(agent, group)) != NULL;) {
        for (const struct runner_entry *item = NULL; (item = runners_next(group, item)) != NULL;) {
            if (item->connection == stream && item->has_started && !item->is_once) {
                incidents_runner_ended(group, false, NULL);
            }
        }
    }
    runners_disconnect(agent, stream);
}

// Without --restart, the runner exits, and daemon/job/job.c logs its status.
static void log_restart(const struct agent_group *group, const json_t *report)
{
    const struct settings *settings = group->agent->settings;
    const char *cause = json_string_value(json_object_get(report, "cause"));
    if (!settings->restarts_job || cause == NULL) {
        return;
    }
    enum actor_log_level level =
        strcmp(cause, "exit status 0") == 0 ? ACTOR_LOG_NOTICE : ACTOR_LOG_ERROR;
    if (settings->log_level >= level) {
        log_printf(level, "the command has ended with %s -> restarting it here or on another host",
                   printable_text(cause).text);
    }
}

void registration_report(struct agent_group *group, const json_t *body, struct response *response)
{
    static const char *const states[] = {
        [RUNNER_STARTED] = "started",   [RUNNER_STOPPED] = "stopped", [RUNNER_LEFT] = "left",
        [RUNNER_FINISHED] = "finished", [RUNNER_FAILED] = "failed",   [RUNNER_ADDING] = "adding",
    };
    const char *id = json_string_value(json_object_get(body, "id"));
    const char *state = json_string_value(json_object_get(body, "state"));
    for (size_t i = 0; i < sizeof states / sizeof *states && id != NULL && state != NULL; i++) {
        if (strcmp(states[i], state) != 0) {
            continue;
        }
        bool serves = is_service(group, id);
        if (serves && json_is_true(json_object_get(body, "succeeded"))) {
            group->agent->has_stopped_cleanly = true;
        }
        if (serves && i == RUNNER_FAILED) {
            log_restart(group, body);
        }
        if (serves && i >= RUNNER_LEFT && i <= RUNNER_FAILED) {
            incidents_runner_ended(group, i == RUNNER_FAILED, body);
        }
        if (serves && i == RUNNER_STOPPED && json_is_true(json_object_get(body, "lapsed"))) {
            incidents_runner_lapsed(group);
        }
        if (runners_report(group, id, (enum runner_report)i,
                           json_is_true(json_object_get(body, "external")))) {
            orders_driver_notify(group, serves && i == RUNNER_FAILED ? body : NULL);
            holds_review(group);
            if (group->agent->publish != NULL && i != RUNNER_ADDING) {
                group->agent->publish(group,
                                      json_pack("{s:s, s:s, s:s, s:s}", "event", "runner", "group",
                                                group->settings->name, "id", id, "state", state));
            }
            response->body = strdup("{}");
        } else {
            response_error(response, 404, "this group has no runner %.32s", id);
        }
        return;
    }
    response_error(response, 400,
                   "the body must be {\"id\": ID, \"state\": WORD} (allowed words: adding, "
                   "started, stopped, left, finished, failed)");
}

void registration_obstacle(struct agent_group *group, const json_t *body, struct response *response)
{
    if (json_is_null(body) || condition_is_text(body, CONDITION_TEXT_MAX)) {
        runners_set_obstacle(group, json_string_value(body));
        response->body = strdup("{}");
    } else {
        response_error(response, 400, "the body must be null, or one line of up to %d bytes",
                       CONDITION_TEXT_MAX);
    }
}

void registration_resources(struct agent_group *group, const json_t *body,
                            struct response *response)
{
    if (runners_set_resources(group, body)) {
        orders_driver_notify(group, NULL);
        const struct succession *succession = &runners_service(group)->succession;
        const json_t *reset = json_object_get(body, "reset");
        if (condition_is_text(reset, CONDITION_TEXT_MAX)) {
            incidents_note(group, INCIDENT_WATCHDOG, NULL, json_string_value(reset));
        }
        bool waits = succession_must_wait(succession, clock_boottime_ns()) ||
                     orders_driver_holds_start(group);
        json_t *result = json_object();
        if (json_object_get(body, "active") != NULL) {
            json_object_set_new(result, "until", json_real((double)succession->until_ns / 1e9));
            json_object_set_new(result, "waits", json_boolean(waits));
        } else if (orders_driver_probe(group) != 0) {
            json_object_set_new(result, "probe", json_integer(orders_driver_probe(group)));
        }
        response->body = json_dumps(result, 0);
        json_decref(result);
    } else {
        response_error(
            response, 400,
            "the body must list up to 64 objects, each with the texts kind, name and state");
    }
}
