// SPDX-License-Identifier: MIT
// Queues the events of a group and starts the hook programs for each event.
#include "hook_exec.h"

#include "daemon/agent/file_wait.h"
#include "hook_event.h"
#include "hook_queue.h"

#include "child.h"
#include "daemon/agent/uv_handle.h"
#include "daemon/base/log.h"
#include "util/time_units.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <uv.h>

// GRACE_MS: from SIGTERM to SIGKILL. AGAIN_MS: the retry delay after a start has failed for lack of
// resources. LAST_MS and LAST_GRACE_MS: a running program's timeout and grace period at shutdown.
enum { GRACE_MS = HOOK_EXEC_GRACE_MS, AGAIN_MS = 1000, LAST_MS = 500, LAST_GRACE_MS = 200 };

struct hook_exec {
    const struct group_settings *settings; // for the current event
    const struct group_settings *latest;   // for all later events
    struct hook_queue queue;
    struct queued_event *event; // the current event
    int next;                   // the index of the current hook
    struct child *child;
    uv_timer_t again;
    uint64_t ends_ms; // the deadline after leaving the group, in loop time; 0: not left
    bool is_late;     // events are being dropped, and a warning has been logged
};

// --- Execution -----------------------------------------------------------------------------------

static const struct hook *present_hook(const struct hook_exec *programs)
{
    return &programs->settings->hooks[programs->next];
}

static void say(const struct hook_exec *programs, enum actor_log_level level, const char *what)
{
    log_printf(level, "group %s: hook on %s: %s: %s", programs->settings->name,
               actor_event_name(programs->event->type),
               hook_action_name(&present_hook(programs)->task).text, what);
}

static void run_next(struct hook_exec *programs);

static void on_ended(void *context, const struct child_result *result)
{
    struct hook_exec *programs = context;
    programs->child = NULL;
    if (result->end != CHILD_EXITED || result->number != 0) {
        say(programs, ACTOR_LOG_WARNING, child_text(result).text);
    }
    programs->next++;
    run_next(programs);
}

static void on_again(uv_timer_t *timer)
{
    run_next(timer->data);
}

static struct child_options plan(const struct hook_exec *programs)
{
    const struct hook_action *task = &present_hook(programs)->task;
    struct child_options plan = {
        .words = task->words, .timeout_ms = task->timeout_ns / NS_PER_MS, .grace_ms = GRACE_MS};
    if (programs->ends_ms > 0) {
        int64_t left_ms =
            (int64_t)(programs->ends_ms - uv_now(programs->again.loop)) - LAST_GRACE_MS;
        plan.grace_ms = LAST_GRACE_MS;
        plan.timeout_ms = MIN(plan.timeout_ms, MAX(left_ms, 0));
    }
    return plan;
}

// A start that fails for lack of resources is retried, so the event is not lost.
static void start(struct hook_exec *programs)
{
    const struct queued_event *event = programs->event;
    struct child_options to = plan(programs);
    char *json = hook_event_json(present_hook(programs)->events, event->type, event->json);
    char **environment = json != NULL ? hook_event_environment(json) : NULL;
    int error = -ENOMEM;
    if (environment != NULL) {
        to.input = json;
        to.environment = environment;
        error = child_start(&programs->child, programs->again.loop, &to, on_ended, programs);
    }
    if (error != 0) {
        char why[120];
        snprintf(why, sizeof why, "waits, since it cannot be run now: %s", strerror(-error));
        say(programs, ACTOR_LOG_WARNING, why);
        uv_timer_start(&programs->again, on_again, AGAIN_MS, 0);
    }
    hook_event_free_environment(environment);
    free(json);
}

static void tell_left_out(struct hook_exec *programs)
{
    if (programs->is_late) {
        log_printf(ACTOR_LOG_WARNING,
                   "group %s: %" PRIu64 " events were left out, since hooks were slow",
                   programs->settings->name, programs->queue.dropped);
        programs->queue.dropped = 0;
        programs->is_late = false;
    }
}

// Advances to the next hook that subscribes to the current event or to a later event. Returns false
// when the queue is empty.
static bool find_next(struct hook_exec *programs)
{
    while (programs->event != NULL ||
           (programs->event = hook_queue_pop(&programs->queue)) != NULL) {
        for (; programs->next < programs->settings->hook_count; programs->next++) {
            const struct hook *hook = present_hook(programs);
            if (hook->task.words != NULL &&
                hook_event_matches(hook->events, programs->event->type)) {
                return true;
            }
        }
        free(programs->event);
        programs->event = NULL;
        programs->next = 0;
        programs->settings = programs->latest;
    }
    return false;
}

static void run_next(struct hook_exec *programs)
{
    if (!find_next(programs)) {
        tell_left_out(programs);
    } else if (file_wait_is_needed(programs->event->type)) {
        uv_timer_start(&programs->again, on_again, FILE_WAIT_POLL_MS, 0);
    } else {
        start(programs);
    }
}

// --- Interface -----------------------------------------------------------------------------------

struct hook_exec *hook_exec_new(uv_loop_t *loop, const struct group_settings *settings,
                                int64_t wait_ms)
{
    struct hook_exec *programs = calloc(1, sizeof *programs);
    if (programs != NULL) {
        programs->settings = programs->latest = settings;
        hook_queue_init(&programs->queue, false);
        uv_timer_init(loop, &programs->again);
        programs->again.data = programs;
        if (wait_ms > 0) {
            uv_timer_start(&programs->again, on_again, (uint64_t)wait_ms, 0);
        }
    }
    return programs;
}

const struct group_settings *hook_exec_update(struct hook_exec *programs,
                                              const struct group_settings *settings)
{
    programs->latest = settings;
    if (programs->event != NULL) {
        return programs->settings;
    }
    programs->settings = settings;
    return NULL;
}

static bool is_wanted(const struct hook_exec *programs, enum actor_event_type type)
{
    const struct group_settings *settings = programs->latest;
    for (int i = 0; i < settings->hook_count; i++) {
        const struct hook *hook = &settings->hooks[i];
        if (hook->task.words != NULL && hook_event_matches(hook->events, type)) {
            return true;
        }
    }
    return false;
}

void hook_exec_enqueue(struct hook_exec *programs, enum actor_event_type type, const char *json,
                       bool is_reassert)
{
    if (!is_wanted(programs, type)) {
        return;
    }
    if (!hook_queue_push(&programs->queue, type, json, is_reassert)) {
        log_printf(ACTOR_LOG_ERROR, "group %s: no hook is run on %s: there is no memory",
                   programs->settings->name, actor_event_name(type));
    }
    if (programs->queue.dropped > 0 && !programs->is_late) {
        programs->is_late = true;
        log_printf(ACTOR_LOG_WARNING,
                   "group %s: %d events wait for hooks -> the oldest are left out",
                   programs->settings->name, HOOK_QUEUE_MAX);
    }
    if (programs->event == NULL && !uv_is_active((uv_handle_t *)&programs->again)) {
        if (file_wait_applies(type)) {
            uv_timer_start(&programs->again, on_again, 0, 0);
        } else {
            run_next(programs);
        }
    }
}

void hook_exec_begin_shutdown(struct hook_exec *programs, int64_t left_ms)
{
    uv_update_time(programs->again.loop);
    programs->ends_ms = uv_now(programs->again.loop) + (uint64_t)left_ms;
    hook_queue_begin_shutdown(&programs->queue);
    if (programs->child != NULL) {
        child_limit(programs->child, LAST_MS, LAST_GRACE_MS);
    }
}

void hook_exec_prepare_leave(struct hook_exec *programs)
{
    hook_queue_begin_shutdown(&programs->queue);
    if (programs->child != NULL && programs->event->type != ACTOR_EVENT_UNSTEADY) {
        child_limit(programs->child, LAST_MS, LAST_GRACE_MS);
    }
}

bool hook_exec_is_stopping(const struct hook_exec *programs)
{
    return hook_queue_has_unsteady(&programs->queue, programs->event);
}

bool hook_exec_is_busy(const struct hook_exec *programs)
{
    return programs->event != NULL || programs->queue.count > 0;
}

void hook_exec_free(struct hook_exec *programs)
{
    if (programs == NULL) {
        return;
    }
    child_kill(programs->child);
    free(programs->event);
    hook_queue_clear(&programs->queue);
    uv_close((uv_handle_t *)&programs->again, free_handle_data);
}
