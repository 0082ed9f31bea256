// SPDX-License-Identifier: MIT
// Runs health checks of a local service. While any check of a group fails, this node cannot lead
// that group. Optional checks are only counted, for the placer.
#include "health.h"
#include "hook_event.h"
#include "hooks.h"

#include "base/format/exact_json.h"
#include "base/util/time_units.h"
#include "child.h"
#include "daemon/agent/agent.h"
#include "daemon/agent/uv_handle.h"
#include "daemon/base/log.h"
#include "daemon/http/http_client.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

enum { GRACE_MS = 1000 }; // from SIGTERM to SIGKILL

struct health;

struct checker {
    struct checker *next; // of the same group
    struct health *health;
    struct agent_group *group;
    const struct health_check *check;
    struct health_state state;
    uv_timer_t timer; // starts the next check
    uint64_t started_ms;
    char **environment;
    struct child *child;
    struct http_target *target;
};

struct health {
    uv_loop_t *loop;
    struct http_client *client; // NULL until an HTTP check needs the client
    struct checker *per_group[GROUPS_MAX];
};

// --- Results -------------------------------------------------------------------------------------

static void update_group_health(struct agent_group *group, const struct checker *checkers)
{
    bool is_healthy = true, is_known = true;
    int failures = 0;
    const struct health_check *failing = NULL;
    for (const struct checker *item = checkers; item != NULL; item = item->next) {
        bool is_optional = item->check->is_optional;
        is_healthy &= is_optional || item->state.is_healthy;
        is_known &= !is_optional || item->state.has_result;
        failures += is_optional && !item->state.is_healthy;
        bool is_worse = failing == NULL ||
                        (!is_optional && (!item->check->is_exclusive || failing->is_optional));
        if (item->state.has_result && !item->state.is_healthy && is_worse) {
            failing = item->check;
        }
    }
    group->failing_check = failing != NULL ? (int)(failing - group->settings->checks) + 1 : 0;
    group->optional_failures = is_known ? failures : -1;
    agent_group_set_disabled(group, DISABLED_BY_HEALTH, !is_healthy);
}

static void on_due(uv_timer_t *timer);

static void schedule(struct checker *checker)
{
    uint64_t due_ms = checker->started_ms + (uint64_t)(checker->check->interval_ns / NS_PER_MS);
    uint64_t now_ms = uv_now(checker->timer.loop);
    uv_timer_start(&checker->timer, on_due, due_ms > now_ms ? due_ms - now_ms : 0, 0);
}

static const char *consequence_of(const struct checker *checker)
{
    if (checker->state.is_healthy) {
        return "this node may lead";
    }
    if (checker->check->is_optional) {
        return "other nodes are preferred";
    }
    // A check that probes the command itself would keep it from ever starting.
    if (checker->group->agent->settings->command != NULL) {
        return "this node does not lead, and the command starts only after the check passes";
    }
    return "this node does not lead";
}

static void record_result(struct checker *checker, bool has_passed, const char *outcome)
{
    struct agent_group *group = checker->group;
    bool is_excused = !has_passed && checker->state.has_result && agent_group_is_paused(group);
    if (!is_excused && health_state_update(&checker->state, has_passed)) {
        bool is_healthy = checker->state.is_healthy;
        log_printf(is_healthy ? ACTOR_LOG_NOTICE : ACTOR_LOG_WARNING,
                   "group %s: health: %s %s -> %s", group->settings->name,
                   hook_action_name(&checker->check->task).text, outcome, consequence_of(checker));
        json_t *event = hook_event_new(HOOK_EVENT_HEALTH, group->settings->name,
                                       actor_link_name(group->agent->link));
        json_object_update_new(event, json_pack("{s:s, s:b}", "check",
                                                hook_action_name(&checker->check->task).text,
                                                "passes", is_healthy));
        char *json = exact_json_dumps(event, 0);
        if (group->agent->publish != NULL) {
            group->agent->publish(group, json_incref(event));
        }
        update_group_health(group, checker->health->per_group[group->number]);
        CALL_MODULES(group->agent, fitness_changed, group);
        if (json != NULL) { // after the hooks that stop the service
            hooks_send(group, HOOK_EVENT_HEALTH, json);
        }
        free(json);
        json_decref(event);
    }
    schedule(checker);
}

static void on_ended(void *context, const struct child_result *result)
{
    struct checker *checker = context;
    checker->child = NULL;
    record_result(checker, result->end == CHILD_EXITED && result->number == 0,
                  child_text(result).text);
}

static void on_response(void *context, int status, const char *cause)
{
    char text[400];
    if (status != 0) {
        snprintf(text, sizeof text, "responded with status %d", status);
    } else {
        snprintf(text, sizeof text, "did not respond: %s", cause);
    }
    record_result(context, status >= 200 && status < 300, text);
}

// --- Checks --------------------------------------------------------------------------------------

static void run_program(struct checker *checker)
{
    const struct hook_action *action = &checker->check->task;
    const struct child_options options = {.words = action->words,
                                          .environment = checker->environment,
                                          .is_silent = true,
                                          .timeout_ms = action->timeout_ns / NS_PER_MS,
                                          .grace_ms = GRACE_MS};
    int error = child_start(&checker->child, checker->timer.loop, &options, on_ended, checker);
    if (error != 0) {
        on_ended(checker, &(struct child_result){CHILD_NOT_RUN, -error});
    }
}

static void on_due(uv_timer_t *timer)
{
    struct checker *checker = timer->data;
    checker->started_ms = uv_now(timer->loop);
    if (checker->check->task.words != NULL) {
        run_program(checker);
    } else if (!http_target_send(checker->target, NULL)) {
        on_response(checker, 0, "out of memory");
    }
}

// --- Life cycle ----------------------------------------------------------------------------------

static void free_checker(struct checker *checker)
{
    child_kill(checker->child);
    http_target_free(checker->target);
    hook_event_free_environment(checker->environment);
    uv_close((uv_handle_t *)&checker->timer, free_handle_data);
}

static char **make_environment(const struct agent_group *group)
{
    json_t *about = json_pack("{s:s, s:s}", "group", group->settings->name, "node",
                              actor_link_name(group->agent->link));
    char *json = json_dumps(about, 0);
    char **environment = json != NULL ? hook_event_environment(json) : NULL;
    json_decref(about);
    free(json);
    return environment;
}

static bool add_checker(struct health *health, struct agent_group *group,
                        const struct health_check *check, bool is_healthy)
{
    const struct hook_action *action = &check->task;
    struct checker *checker = calloc(1, sizeof *checker);
    if (checker == NULL) {
        return false;
    }
    *checker = (struct checker){.next = health->per_group[group->number],
                                .health = health,
                                .group = group,
                                .check = check,
                                .state = {.rise = check->rise,
                                          .fall = check->fall,
                                          .is_healthy = is_healthy,
                                          .has_result = is_healthy}};
    health->per_group[group->number] = checker;
    uv_timer_init(health->loop, &checker->timer);
    checker->timer.data = checker;
    uv_timer_start(&checker->timer, on_due, 0, 0);
    if (action->url != NULL) {
        if (health->client == NULL && (health->client = http_client_open(health->loop)) == NULL) {
            return false;
        }
        checker->target = http_target_new(health->client, action->url,
                                          action->timeout_ns / NS_PER_MS, on_response, checker);
        if (checker->target == NULL) {
            return false;
        }
        // A server that accepts no more clients may still respond on a kept connection.
        http_target_forbid_reuse(checker->target);
        return true;
    }
    checker->environment = make_environment(group);
    return checker->environment != NULL;
}

// Starts the group's health checks. The node cannot lead until each check has passed.
static void join(void *self, struct agent_group *group, bool *has_memory)
{
    struct health *health = self;
    const struct group_settings *settings = group->settings;
    for (int i = 0; i < settings->check_count; i++) {
        *has_memory &= add_checker(health, group, &settings->checks[i], false);
    }
    update_group_health(group, health->per_group[group->number]);
}

static void free_checkers(struct checker **first)
{
    while (*first != NULL) {
        struct checker *checker = *first;
        *first = checker->next;
        free_checker(checker);
    }
}

static void part(void *self, struct agent_group *group)
{
    struct health *health = self;
    free_checkers(&health->per_group[group->number]);
}

// Finds the checker in the list `old` that runs the same command or URL as `check`, and moves it to
// the group's list with its state. Returns false if there is none.
static bool reuse_checker(struct checker **old, const struct health_check *check)
{
    while (*old != NULL && !hook_action_equal(&(*old)->check->task, &check->task)) {
        old = &(*old)->next;
    }
    struct checker *checker = *old;
    if (checker == NULL) {
        return false;
    }
    struct checker **first = &checker->health->per_group[checker->group->number];
    *old = checker->next;
    checker->next = *first;
    *first = checker;
    checker->check = check;
    checker->state.rise = check->rise;
    checker->state.fall = check->fall;
    if (checker->started_ms != 0 && uv_is_active((uv_handle_t *)&checker->timer)) {
        schedule(checker);
    }
    return true;
}

// Keeps unchanged checks running, and starts the new ones. On a healthy node a new check counts as
// passing until it has failed `fall` times.
static void on_reload(void *self, struct agent_group *group, const struct group_settings *old,
                      bool *has_memory)
{
    struct health *health = self;
    struct checker **first = &health->per_group[group->number], *previous = *first;
    bool is_healthy = (group->disable_reasons & DISABLED_BY_HEALTH) == 0;
    (void)old;
    *first = NULL;
    for (int i = 0; i < group->settings->check_count; i++) {
        const struct health_check *check = &group->settings->checks[i];
        if (!reuse_checker(&previous, check)) {
            *has_memory &= add_checker(health, group, check, is_healthy);
        }
    }
    free_checkers(&previous);
    update_group_health(group, *first);
}

// The module is always opened, because a reload may add checks.
static enum status open_health(struct agent *agent, void **self)
{
    struct health *health = calloc(1, sizeof *health);
    *self = health;
    if (health != NULL) {
        health->loop = actor_link_loop(agent->link);
    }
    return health != NULL ? STATUS_OK : STATUS_ERROR;
}

static void stop(void *self)
{
    const struct health *health = self;
    http_client_close(health->client);
}

const struct module health_module = {.open = open_health,
                                     .join = join,
                                     .reload = on_reload,
                                     .part = part,
                                     .stop = stop,
                                     .free = free};
