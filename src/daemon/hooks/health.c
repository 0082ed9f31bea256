// SPDX-License-Identifier: MIT
// Health checks of a local service. While any check of a group fails, this node does not lead
// there.
#include "fitness.h"
#include "hook_event.h"

#include "child.h"
#include "daemon/agent/agent.h"
#include "daemon/base/log.h"
#include "daemon/http/client.h"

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
    struct seat *seat;
    const struct check *check;
    struct fitness fitness;
    uv_timer_t timer; // the next check
    uint64_t begun_ms;
    char **environment;
    struct child *child;
    struct caller *caller;
};

struct health {
    uv_loop_t *loop;
    struct client *client; // NULL until an HTTP check needs the client
    struct checker *of_seat[GROUPS_MAX];
};

// --- Results -------------------------------------------------------------------------------------

static void judge_seat(struct seat *seat, const struct checker *checkers)
{
    bool is_fit = true;
    for (const struct checker *one = checkers; one != NULL; one = one->next) {
        is_fit &= one->fitness.is_fit;
    }
    seat_hold_back(seat, HELD_BY_HEALTH, !is_fit);
}

static void on_due(uv_timer_t *timer);

static void schedule(struct checker *checker)
{
    uint64_t due_ms = checker->begun_ms + (uint64_t)checker->check->interval_ns / 1000000;
    uint64_t now_ms = uv_now(checker->timer.loop);
    uv_timer_start(&checker->timer, on_due, due_ms > now_ms ? due_ms - now_ms : 0, 0);
}

static void take_result(struct checker *checker, bool has_passed, const char *what)
{
    struct seat *seat = checker->seat;
    if (fitness_result(&checker->fitness, has_passed)) {
        bool is_fit = checker->fitness.is_fit;
        log_say(is_fit ? ACTOR_LOG_NOTICE : ACTOR_LOG_WARNING, "group %s: health: %s %s -> %s",
                seat->settings->name, task_shown(&checker->check->task).text, what,
                is_fit ? "it allows this node to lead" : "this node does not lead");
        judge_seat(seat, checker->health->of_seat[seat->number]);
    }
    schedule(checker);
}

static void on_ended(void *context, const struct child_result *result)
{
    struct checker *checker = context;
    checker->child = NULL;
    take_result(checker, result->end == CHILD_EXITED && result->number == 0,
                child_text(result).text);
}

static void on_answered(void *context, int status, const char *why)
{
    char text[400];
    if (status != 0) {
        snprintf(text, sizeof text, "answers with status %d", status);
    } else {
        snprintf(text, sizeof text, "gives no answer: %s", why);
    }
    take_result(context, status >= 200 && status < 300, text);
}

// --- Checks --------------------------------------------------------------------------------------

static void run_program(struct checker *checker)
{
    const struct task *task = &checker->check->task;
    const struct child_plan plan = {.words = task->words,
                                    .environment = checker->environment,
                                    .is_silent = true,
                                    .timeout_ms = task->timeout_ns / 1000000,
                                    .grace_ms = GRACE_MS};
    int error = child_start(&checker->child, checker->timer.loop, &plan, on_ended, checker);
    if (error != 0) {
        on_ended(checker, &(struct child_result){CHILD_NOT_RUN, -error});
    }
}

static void on_due(uv_timer_t *timer)
{
    struct checker *checker = timer->data;
    checker->begun_ms = uv_now(timer->loop);
    if (checker->check->task.words != NULL) {
        run_program(checker);
    } else if (!caller_send(checker->caller, NULL)) {
        on_answered(checker, 0, "there is no memory");
    }
}

// --- Life cycle ----------------------------------------------------------------------------------

static void on_closed(uv_handle_t *handle)
{
    free(handle->data);
}

static void free_checker(struct checker *checker)
{
    child_kill(checker->child);
    caller_free(checker->caller);
    retell_free_environment(checker->environment);
    uv_close((uv_handle_t *)&checker->timer, on_closed);
}

static char **make_environment(const struct seat *seat)
{
    json_t *about = json_pack("{s:s, s:s}", "group", seat->settings->name, "node",
                              actor_link_name(seat->agent->link));
    char *json = json_dumps(about, 0);
    char **environment = json != NULL ? retell_environment(json) : NULL;
    json_decref(about);
    free(json);
    return environment;
}

static bool add_checker(struct health *health, struct seat *seat, const struct check *check,
                        bool is_fit)
{
    const struct task *task = &check->task;
    struct checker *checker = calloc(1, sizeof *checker);
    if (checker == NULL) {
        return false;
    }
    *checker = (struct checker){
        .next = health->of_seat[seat->number],
        .health = health,
        .seat = seat,
        .check = check,
        .fitness = {
            .rise = check->rise, .fall = check->fall, .is_fit = is_fit, .has_result = is_fit}};
    health->of_seat[seat->number] = checker;
    uv_timer_init(health->loop, &checker->timer);
    checker->timer.data = checker;
    uv_timer_start(&checker->timer, on_due, 0, 0);
    if (task->url != NULL) {
        if (health->client == NULL && (health->client = client_open(health->loop)) == NULL) {
            return false;
        }
        checker->caller =
            caller_new(health->client, task->url, task->timeout_ns / 1000000, on_answered, checker);
        return checker->caller != NULL;
    }
    checker->environment = make_environment(seat);
    return checker->environment != NULL;
}

// The node is disabled until each check has passed.
static void join(void *self, struct seat *seat, bool *has_memory)
{
    struct health *health = self;
    const struct group_settings *settings = seat->settings;
    for (int i = 0; i < settings->check_count; i++) {
        *has_memory &= add_checker(health, seat, &settings->checks[i], false);
    }
    judge_seat(seat, health->of_seat[seat->number]);
}

static void free_checkers(struct checker **first)
{
    while (*first != NULL) {
        struct checker *checker = *first;
        *first = checker->next;
        free_checker(checker);
    }
}

static void part(void *self, struct seat *seat)
{
    struct health *health = self;
    free_checkers(&health->of_seat[seat->number]);
}

// Moves the checker of the same task, with its verdict, from `old` to the group. False: none.
static bool keep_checker(struct checker **old, const struct check *check)
{
    while (*old != NULL && !task_is_same(&(*old)->check->task, &check->task)) {
        old = &(*old)->next;
    }
    struct checker *checker = *old;
    if (checker == NULL) {
        return false;
    }
    struct checker **first = &checker->health->of_seat[checker->seat->number];
    *old = checker->next;
    checker->next = *first;
    *first = checker;
    checker->check = check;
    checker->fitness.rise = check->rise;
    checker->fitness.fall = check->fall;
    if (checker->begun_ms != 0 && uv_is_active((uv_handle_t *)&checker->timer)) {
        schedule(checker);
    }
    return true;
}

// On a healthy node a new check counts as passing until it has failed `fall` times.
static void on_reload(void *self, struct seat *seat, const struct group_settings *old,
                      bool *has_memory)
{
    struct health *health = self;
    struct checker **first = &health->of_seat[seat->number], *previous = *first;
    bool is_healthy = (seat->held_back & HELD_BY_HEALTH) == 0;
    (void)old;
    *first = NULL;
    for (int i = 0; i < seat->settings->check_count; i++) {
        const struct check *check = &seat->settings->checks[i];
        if (!keep_checker(&previous, check)) {
            *has_memory &= add_checker(health, seat, check, is_healthy);
        }
    }
    free_checkers(&previous);
    judge_seat(seat, *first);
}

// The module is always opened, because a reload may add checks.
static enum status open_health(struct agent *agent, void **self)
{
    struct health *health = calloc(1, sizeof *health);
    *self = health;
    if (health != NULL) {
        health->loop = actor_link_loop(agent->link);
    }
    return health != NULL ? STATUS_OK : STATUS_TROUBLE;
}

static void stop(void *self)
{
    const struct health *health = self;
    client_close(health->client);
}

const struct sink health_sink = {.open = open_health,
                                 .join = join,
                                 .reload = on_reload,
                                 .part = part,
                                 .stop = stop,
                                 .free = free};
