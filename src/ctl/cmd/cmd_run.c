// SPDX-License-Identifier: MIT
// Implements `actorctl run`, `actorctl lock` and `actorctl is-leader`.
#include "ctl/client/find_socket.h"
#include "ctl/run/runner.h"
#include "handlers.h"
#include "os/clock.h"
#include "rest.h"
#include "service/host/shards/shard_runner.h"

#include <string.h>

// The default timeout of `run --no-wait`, and of `lock` without --wait.
enum { RESPONSE_TIMEOUT_S = 10 };
// actorctl waits this much longer for a lock than the agent does, so that the agent times out first
// and can report the cause.
#define LOCK_TIMEOUT_SLACK_S 0.25

static int64_t ns_of(double seconds)
{
    return (int64_t)(seconds * 1e9);
}

static bool is_local(const struct agent *agent)
{
    if (agent->endpoint[0] != '\0' && !agent_is_local(agent)) {
        fail(STATUS_USAGE,
             "this command needs an agent on this host, because it must share the agent's clock");
        return false;
    }
    return true;
}

static int run_for_shards(const struct agent *agent, const struct args *args,
                          const struct run_settings *settings)
{
    struct shard_layout layout;
    const char *problem = shard_layout_parse(&layout, args->shards);
    if (problem != NULL) {
        return fail(STATUS_USAGE, "--shards: %s", problem);
    }
    if (args->is_turn || args->never_waits || args->timeout_s > 0) {
        return fail(STATUS_USAGE,
                    "--shards cannot be combined with --turn, --no-wait or --timeout");
    }
    return run_shards(agent, settings, &layout, args->shards, NULL);
}

int cmd_run(const struct agent *agent, const struct args *args)
{
    double timeout_s =
        args->timeout_s == 0 && args->never_waits ? RESPONSE_TIMEOUT_S : args->timeout_s;
    const char *slash = strrchr(args->arguments[0], '/');
    const struct run_settings settings = {.kind = args->is_turn ? ROLE_TURN : ROLE_STEADY,
                                          .command = "run",
                                          .subject = slash != NULL ? slash + 1 : args->arguments[0],
                                          .group = args->group,
                                          .grace_ns = args->grace_ns,
                                          .timeout_ns = ns_of(timeout_s),
                                          .never_waits = args->never_waits,
                                          .is_confined = true,
                                          .task = task_from_command(args->arguments)};
    if (!is_local(agent)) {
        return STATUS_USAGE;
    }
    return args->shards != NULL ? run_for_shards(agent, args, &settings)
                                : run_task(agent, &settings);
}

// Returns how many seconds to wait for the lock, or 0 to wait indefinitely.
static double lock_timeout_s(const struct args *args)
{
    return args->timeout_s == 0 && !args->waits ? RESPONSE_TIMEOUT_S : args->timeout_s;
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
        is_local(agent) ? rest_group_call(&timed, args, "GET", "", NULL, &status) : NULL;
    if (group == NULL) {
        return status;
    }
    const json_t *gap = json_object_get(json_object_get(group, "parameters"), "gap");
    const struct run_settings settings = {
        .kind = ROLE_LOCK,
        .lock = path,
        .gap_ns = ns_of(json_is_number(gap) ? json_number_value(gap) : 1.5),
        .grace_ns = args->grace_ns,
        .timeout_ns = timeout_s > 0 ? ns_of(timeout_s + LOCK_TIMEOUT_SLACK_S) : 0,
        .task = task_from_command(args->arguments)};
    bool shares_clock = role_shares_clock(group, requested_ns, clock_boottime_ns());
    json_decref(group);
    if (!shares_clock) {
        fail(STATUS_REFUSED, "%s", run_clock_error);
        return RUN_ERROR;
    }
    return lock_path(agent, args, path, sizeof path, &status) ? run_task(agent, &settings) : status;
}

// Exits with 0 if this node leads, else with 1. The lease's end and the current time both come from
// the agent's clock, so the agent may be on another host.
int cmd_is_leader(const struct agent *agent, const struct args *args)
{
    int status = STATUS_USAGE;
    struct agent timed = *agent;
    timed.response_timeout_s = args->timeout_s > 0 ? (long)(args->timeout_s + 0.999) : 0;
    json_t *group = rest_group_call(&timed, args, "GET", "", NULL, &status);
    // Report a rejected request, such as for an unknown group, as a usage error: exit status 1 is
    // reserved for "this node is not the leader".
    if (group == NULL) {
        return status == STATUS_REFUSED ? STATUS_USAGE : status;
    }
    const json_t *until = json_object_get(group, args->is_turn ? "until" : "steady_until");
    bool leads = json_number_value(until) > json_number_value(json_object_get(group, "mono"));
    json_decref(group);
    if (args->is_json) {
        print_json(json_boolean(leads));
    }
    return leads ? 0 : 1;
}
