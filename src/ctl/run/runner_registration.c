// SPDX-License-Identifier: MIT
// Tells the agent when the supervised command starts, stops or fails.
#include "runner_registration.h"

#include "base/os/clock.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { NAME_MAX_BYTES = 64, CAUSE_MAX_BYTES = 200 }; // the agent's limits

// Builds this process's ID from the pid and the current time, because processes in different
// containers may have the same pid.
void runner_registration_init(struct runner_registration *registration, int64_t grace_ns,
                              bool is_once, bool is_address, bool is_confined)
{
    char grace[32] = "";
    if (grace_ns >= 0) {
        snprintf(grace, sizeof grace, "&grace=%" PRId64, (grace_ns + NS_PER_MS - 1) / NS_PER_MS);
    }
    snprintf(registration->id, sizeof registration->id, "%d.%" PRIx64, (int)getpid(),
             (uint64_t)clock_boottime_ns());
    snprintf(registration->query, sizeof registration->query, "runner=%s&orders=1%s%s%s",
             registration->id, grace, is_confined ? "&confined=1" : "",
             is_once      ? "&once=1"
             : is_address ? "&order=address"
                          : "&order=service&prompt=1");
}

void runner_registration_name(struct runner_registration *registration, const char *command,
                              const char *subject)
{
    char name[NAME_MAX_BYTES + 1];
    if (subject == NULL ||
        snprintf(name, sizeof name, "%s %s", command, subject) > NAME_MAX_BYTES) {
        snprintf(name, sizeof name, "%s", command);
    }
    char *escaped = curl_easy_escape(NULL, name, 0);
    size_t len = strlen(registration->query);
    snprintf(registration->query + len, sizeof registration->query - len, "&name=%s",
             escaped != NULL ? escaped : "");
    curl_free(escaped);
}

static bool has_text(const json_t *object, const char *key, const char *wanted)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text != NULL && strcmp(text, wanted) == 0;
}

// Updates this process's registration with the agent from one of the agent's events. If the "state"
// event has no "registered" field, `group` stays empty.
void runner_registration_event(struct runner_registration *registration, const json_t *event)
{
    if (has_text(event, "event", "state")) {
        const char *group = json_string_value(json_object_get(event, "registered"));
        snprintf(registration->group, sizeof registration->group, "%s", group != NULL ? group : "");
    } else if (has_text(event, "event", "unsteady") &&
               has_text(event, "group", registration->group)) {
        registration->owes_stop = true;
    } else if (has_text(event, "event", "hold")) {
        registration->is_held_back = json_is_true(json_object_get(event, "hold"));
    } else if (has_text(event, "event", "pause")) {
        registration->is_paused = json_is_true(json_object_get(event, "paused"));
    }
}

void runner_registration_disconnect(struct runner_registration *registration)
{
    registration->group[0] = '\0';
    registration->has_started = registration->is_adding = false;
    registration->is_held_back = registration->is_paused = false;
}

// Returns the response, which the caller frees, or NULL if there is none.
static char *request(const struct agent *agent, const char *group, const char *route,
                     const char *body)
{
    char path[256], error_text[ERROR_MAX_BYTES];
    long status = 0;
    struct agent short_wait = *agent;
    char *escaped = curl_easy_escape(NULL, group, 0);
    short_wait.response_timeout_s = 1;
    snprintf(path, sizeof path, "/v1/groups/%s/%s", escaped != NULL ? escaped : "", route);
    curl_free(escaped);
    return http_request_send(&short_wait, "PUT", path, body, &status, error_text);
}

// Returns whether the agent responded.
static bool put(const struct agent *agent, const char *group, const char *route, const char *body)
{
    char *response = request(agent, group, route, body);
    bool has_responded = response != NULL;
    free(response);
    return has_responded;
}

static bool report(struct runner_registration *registration, const struct agent *agent,
                   const char *state, bool has_lapsed)
{
    char body[128];
    snprintf(body, sizeof body, "{\"id\": \"%s\", \"state\": \"%s\"%s%s}", registration->id, state,
             has_lapsed ? ", \"lapsed\": true" : "",
             registration->has_succeeded ? ", \"succeeded\": true" : "");
    registration->has_succeeded = false;
    return put(agent, registration->group, "runner", body);
}

// Shortening the text may split a character, which jansson refuses. Returns NULL for no text.
static json_t *shortened(const char *cause)
{
    json_t *text = NULL;
    for (size_t len = cause != NULL ? strnlen(cause, CAUSE_MAX_BYTES) : 0; len > 0 && text == NULL;
         len--) {
        text = json_stringn(cause, len);
    }
    return text;
}

void runner_registration_obstacle(const struct agent *agent, const char *cause)
{
    json_t *text = shortened(cause);
    char *body = json_dumps(text, JSON_ENCODE_ANY);
    put(agent, agent->group, "obstacle", body != NULL ? body : "null");
    free(body);
    json_decref(text);
}

json_t *runner_registration_resources(const struct agent *agent, const json_t *resources)
{
    char *body = json_dumps(resources, JSON_COMPACT);
    char *text = body != NULL ? request(agent, agent->group, "resources", body) : NULL;
    json_t *response = text != NULL ? json_loads(text, 0, NULL) : NULL;
    free(body);
    free(text);
    return response;
}

void runner_registration_update(struct runner_registration *registration, const struct agent *agent,
                                bool has_role, bool is_ready, bool is_running)
{
    registration->owes_stop |= has_role;
    if (registration->group[0] == '\0') {
        return;
    }
    if (has_role && is_ready && !registration->has_started) {
        registration->has_started = report(registration, agent, "started", false);
    } else if (has_role && !registration->has_started && !registration->is_adding) {
        // Without this report, the agent would move the role if this process froze after the start.
        registration->is_adding = report(registration, agent, "adding", false);
    } else if (!has_role && !is_running && registration->owes_stop) {
        registration->has_started = registration->is_adding = false;
        registration->owes_stop = !report(registration, agent, "stopped", false);
    }
}

void runner_registration_lapse(struct runner_registration *registration, const struct agent *agent)
{
    if (registration->group[0] == '\0') {
        return;
    }
    registration->has_started = registration->is_adding = false;
    registration->owes_stop = !report(registration, agent, "stopped", true);
}

void runner_registration_end(const struct runner_registration *registration,
                             const struct agent *agent, const char *outcome,
                             const struct task_failure *failure)
{
    if (registration->group[0] != '\0' && registration->owes_stop) {
        int64_t ago_ns = failure->time_ns != 0 ? clock_boottime_ns() - failure->time_ns : 0;
        json_t *json =
            json_pack("{ss ss so* so* sI sb sb}", "id", registration->id, "state", outcome,
                      "resource", shortened(failure->resource), "cause", shortened(failure->cause),
                      "ago", (json_int_t)(ago_ns / NS_PER_MS), "external", failure->is_external,
                      "succeeded", registration->has_succeeded);
        char *body = json_dumps(json, 0);
        if (body != NULL) {
            put(agent, registration->group, "runner", body);
        }
        free(body);
        json_decref(json);
    }
}
