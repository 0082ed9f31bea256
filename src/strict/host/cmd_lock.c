// SPDX-License-Identifier: MIT
// Implements `actorctl lock`.
#include "base/os/clock.h"
#include "ctl/cmd/handlers.h"
#include "ctl/cmd/rest.h"
#include "ctl/run/run_options.h"
#include "ctl/run/runner.h"

// actorctl waits this much longer for a lock than the agent does, so that the agent times out first
// and can report the cause.
#define LOCK_TIMEOUT_SLACK_S 0.25

// Returns how many seconds to wait for the lock, or 0 to wait indefinitely.
static double lock_timeout_s(const struct args *args)
{
    return args->timeout_s == 0 && !args->waits ? (double)RUN_RESPONSE_TIMEOUT_S : args->timeout_s;
}

// Builds the URL path that requests the lock. The response is an event stream about that lock.
static bool lock_path(const struct agent *agent, const struct args *args, char *path, size_t size,
                      int *status)
{
    char resource[900];
    double timeout_s = lock_timeout_s(args);
    char *name = curl_easy_escape(NULL, args->lock, 0);
    snprintf(resource, sizeof resource, "/lock?name=%s&ttl=%g&timeout=%.3f%s",
             name != NULL ? name : "", args->ttl_s > 0 ? args->ttl_s : 10,
             timeout_s > 0 ? timeout_s + 0.001 : 0, args->waits ? "&wait=1" : "");
    curl_free(name);
    return rest_group_path(agent, args, resource, path, size, status);
}

int cmd_lock(const struct agent *agent, const struct args *args)
{
    int status = STATUS_USAGE;
    char path[1024];
    int64_t requested_ns = clock_boottime_ns();
    double timeout_s = lock_timeout_s(args);
    struct agent timed = *agent;
    timed.response_timeout_s = (long)(timeout_s + 0.999);
    json_t *group =
        run_require_local(agent) ? rest_group_call(&timed, args, "GET", "", NULL, &status) : NULL;
    if (group == NULL) {
        return status;
    }
    const json_t *gap = json_object_get(json_object_get(group, "parameters"), "gap");
    const struct run_settings settings = {
        .kind = ROLE_LOCK,
        .lock = path,
        .gap_ns = run_ns_of(json_is_number(gap) ? json_number_value(gap) : 1.5),
        .grace_ns = args->grace_ns,
        .timeout_ns = timeout_s > 0 ? run_ns_of(timeout_s + LOCK_TIMEOUT_SLACK_S) : 0,
        .ends_by_signal = true,
        .task = task_from_command(args->arguments)};
    bool shares_clock = role_shares_clock(group, requested_ns, clock_boottime_ns());
    json_decref(group);
    if (!shares_clock) {
        fail(STATUS_REFUSED, "%s", run_clock_error);
        return RUN_ERROR;
    }
    return lock_path(agent, args, path, sizeof path, &status) ? run_task(agent, &settings) : status;
}
