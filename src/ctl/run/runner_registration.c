// SPDX-License-Identifier: MIT
// Reports the state of a runner's command to the agent.
#include "runner_registration.h"

#include "alarm.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

// The ID includes the time, because runners in different containers may have the same pid.
void enrolment_init(struct enrolment *enrolment, int64_t grace_ns, bool is_once)
{
    char grace[32] = "";
    if (grace_ns >= 0) {
        snprintf(grace, sizeof grace, "&grace=%" PRId64, (grace_ns + 999999) / 1000000);
    }
    snprintf(enrolment->id, sizeof enrolment->id, "%d.%" PRIx64, (int)getpid(),
             (uint64_t)alarm_now_ns());
    snprintf(enrolment->query, sizeof enrolment->query, "runner=%s%s%s", enrolment->id, grace,
             is_once ? "&once=1" : "");
}

static bool has_text(const json_t *object, const char *key, const char *wanted)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text != NULL && strcmp(text, wanted) == 0;
}

// An agent of release 0.2.0 ignores the query, and its `state` has no `registered`.
void enrolment_event(struct enrolment *enrolment, const json_t *event)
{
    if (has_text(event, "event", "state")) {
        const char *group = json_string_value(json_object_get(event, "registered"));
        snprintf(enrolment->group, sizeof enrolment->group, "%s", group != NULL ? group : "");
    } else if (has_text(event, "event", "unsteady") && has_text(event, "group", enrolment->group)) {
        enrolment->owes_stop = true;
    }
}

void enrolment_disconnect(struct enrolment *enrolment)
{
    enrolment->group[0] = '\0';
    enrolment->has_started = false;
}

// Returns whether the agent has responded.
static bool report(const struct enrolment *enrolment, const struct agent *agent, const char *state)
{
    char path[256], body[96], why[WHY_MAX_BYTES];
    long status = 0;
    struct agent hurried = *agent;
    char *group = curl_easy_escape(NULL, enrolment->group, 0);
    hurried.patience_s = 1;
    snprintf(path, sizeof path, "/v1/groups/%s/runner", group != NULL ? group : "");
    snprintf(body, sizeof body, "{\"id\": \"%s\", \"state\": \"%s\"}", enrolment->id, state);
    curl_free(group);
    free(request_send(&hurried, "PUT", path, body, &status, why));
    return status != 0;
}

void enrolment_update(struct enrolment *enrolment, const struct agent *agent, bool has_role,
                      bool is_running)
{
    enrolment->owes_stop |= has_role;
    if (enrolment->group[0] == '\0') {
        return;
    }
    if (has_role && !enrolment->has_started) {
        enrolment->has_started = report(enrolment, agent, "started");
    } else if (!has_role && !is_running && enrolment->owes_stop) {
        enrolment->has_started = false;
        enrolment->owes_stop = !report(enrolment, agent, "stopped");
    }
}

void enrolment_end(const struct enrolment *enrolment, const struct agent *agent,
                   const char *outcome)
{
    if (enrolment->group[0] != '\0' && enrolment->owes_stop) {
        report(enrolment, agent, outcome);
    }
}
