// SPDX-License-Identifier: MIT
// `actorctl handover --steady`: asks for the steady role to move to another node, and polls the
// group until it has moved.
#include "handlers.h"
#include "rest.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

enum { POLL_NS = 20000000, TIMEOUT_S = 10, TIMEOUT_GAPS = 6, QUIET_S = 3, STEP_BYTES = 128 };

static double number_of(const json_t *object, const char *key)
{
    return json_number_value(json_object_get(object, key));
}

// Returns whether the group's status names `target` as the steady leader. If `target` is empty, any
// node other than the agent's own will do.
static bool has_moved(const json_t *group, const char *target)
{
    const char *leader = rest_text(group, "steady");
    return target[0] != '\0' ? strcmp(leader, target) == 0
                             : leader[0] != '\0' && strcmp(leader, rest_text(group, "node")) != 0;
}

static int fail_timeout(const json_t *group, const char *target, double timeout_s)
{
    const char *leader = rest_text(group, "steady");
    if (json_is_true(json_object_get(group, "stopping"))) {
        return fail(STATUS_REFUSED,
                    "the steady role has not moved within %g s, because the service is still "
                    "stopping; the hand-over continues (see actorctl status)",
                    timeout_s);
    }
    return fail(STATUS_REFUSED,
                "the steady role has not moved to %.64s within %g s; %.64s has it (see actorctl "
                "members and actorctl why)",
                target[0] != '\0' ? target : "another node", timeout_s,
                leader[0] != '\0' ? leader : "no node");
}

// Says what the move is waiting for, once that takes longer than a move usually does.
static void show_progress(const json_t *group, double waited_s, char shown[static STEP_BYTES])
{
    const char *testing = rest_text(json_object_get(group, "service"), "testing");
    char step[STEP_BYTES];
    snprintf(step, sizeof step, "%s %.64s",
             testing[0] != '\0' ? "still testing" : "the service is still stopping on",
             testing[0] != '\0' ? testing : rest_text(group, "node"));
    if (waited_s >= (double)QUIET_S && strcmp(step, shown) != 0) {
        fail(STATUS_OK, "%s", step);
        memcpy(shown, step, sizeof step);
    }
}

// A resource that cannot be stopped, or has lost `serve`, holds the role until the operator acts.
static bool is_stopping(const json_t *group)
{
    const json_t *service = json_object_get(group, "service");
    const json_t *resources = json_object_get(service, "resources");
    for (size_t i = 0; i < json_array_size(resources); i++) {
        if (strcmp(rest_text(json_array_get(resources, i), "state"), "stuck") == 0) {
            return false;
        }
    }
    return json_is_true(json_object_get(group, "stopping")) &&
           !json_is_true(json_object_get(service, "unattended"));
}

int cmd_handover_steady(const struct agent *agent, const struct args *args)
{
    const char *target = args->count > 0 ? args->arguments[0] : "";
    int status = STATUS_REFUSED;
    char path[512], route[sizeof path + sizeof "/steady"];
    if (!rest_group_path(agent, args, "", path, sizeof path, &status)) {
        return status;
    }
    snprintf(route, sizeof route, "%s/steady", path);
    json_t *group = rest_call(agent, "PUT", route, json_string(target), &status);
    double gap_s = number_of(json_object_get(group, "parameters"), "gap");
    double timeout_s = args->timeout_s > 0 ? args->timeout_s
                                           : MAX((double)TIMEOUT_S, (double)TIMEOUT_GAPS * gap_s);
    double begun = number_of(group, "mono"), deadline = begun + timeout_s;
    char tested[65] = "", shown[STEP_BYTES] = "";
    while (group != NULL && !has_moved(group, target) && number_of(group, "mono") < deadline) {
        const char *testing = rest_text(json_object_get(group, "service"), "testing");
        const char *unready =
            rest_text(json_object_get(json_object_get(group, "standbys"), tested), "unready");
        if (testing[0] != '\0' || is_stopping(group)) { // the default timeout begins after both
            show_progress(group, number_of(group, "mono") - begun, shown);
            snprintf(tested, sizeof tested, "%s", testing);
            deadline = args->timeout_s > 0 ? deadline : number_of(group, "mono") + timeout_s;
        } else if (unready[0] != '\0') {
            status =
                fail(STATUS_REFUSED, "%s cannot take the steady role, because it is not ready: %s",
                     tested, unready);
            json_decref(group);
            return status;
        }
        json_decref(group);
        nanosleep(&(struct timespec){.tv_nsec = POLL_NS}, NULL);
        group = rest_call(agent, "GET", path, NULL, &status);
    }
    if (group == NULL) {
        return status;
    }
    status = has_moved(group, target) ? STATUS_OK : fail_timeout(group, target, timeout_s);
    if (status == STATUS_OK && args->is_json) {
        print_json(group);
    }
    json_decref(group);
    return status;
}
