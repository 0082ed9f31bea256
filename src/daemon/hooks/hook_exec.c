// SPDX-License-Identifier: MIT
// Queues the events of a group and starts the hook programs for each event.
#include "hook_exec.h"

#include "daemon/agent/file_wait.h"
#include "hook_event.h"
#include "hook_queue.h"

#include "base/util/time_units.h"
#include "child.h"
#include "daemon/agent/uv_handle.h"
#include "daemon/base/log.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <uv.h>

// GRACE_MS: from SIGTERM to SIGKILL. RETRY_MS: the retry delay after a start has failed for lack of
// resources. SHUTDOWN_MS and SHUTDOWN_GRACE_MS: a running program's timeout and grace period at
// shutdown.
enum { GRACE_MS = HOOK_EXEC_GRACE_MS, RETRY_MS = 1000, SHUTDOWN_MS = 500, SHUTDOWN_GRACE_MS = 200 };

struct hook_exec {
    const struct group_settings *settings; // the settings used for the current event
    const struct group_settings *latest;   // the settings to use for all later events
    struct hook_queue queue;
    struct queued_event *event; // the current event
    int next;                   // the index of the current hook
    struct child *child;
    uv_timer_t retry;
    uint64_t ends_ms;    // after leaving the group, the loop time by which hooks must end; else 0
    bool is_delayed;     // see hook_exec_delay_start()
    bool is_interrupted; // the shutdown has ended a program for the current event
    bool is_dropping;    // events are being dropped, and a warning has been logged
};

// --- Execution -----------------------------------------------------------------------------------

static const struct hook *current_hook(const struct hook_exec *exec)
{
    return &exec->settings->hooks[exec->next];
}

static void log_hook(const struct hook_exec *exec, enum actor_log_level level, const char *message)
{
    log_printf(level, "group %s: hook on %s: %s: %s", exec->settings->name,
               hook_event_name(exec->event->type),
               hook_receiver_name(&current_hook(exec)->task).text, message);
}

static void run_next(struct hook_exec *exec);

static void on_ended(void *context, const struct child_result *result)
{
    struct hook_exec *exec = context;
    exec->child = NULL;
    if (result->end != CHILD_EXITED || result->number != 0) {
        const struct child_text outcome = child_text(result);
        const bool is_bare_url = hook_action_is_bare_url(&current_hook(exec)->task);
        log_hook(exec, ACTOR_LOG_WARNING, is_bare_url ? HOOK_BARE_URL : outcome.text);
        exec->is_interrupted |= exec->queue.is_shutting_down;
    }
    exec->next++;
    run_next(exec);
}

static void on_retry(uv_timer_t *timer)
{
    run_next(timer->data);
}

static struct child_options child_options_of(const struct hook_exec *exec)
{
    const struct hook_action *action = &current_hook(exec)->task;
    struct child_options options = {
        .words = action->words, .timeout_ms = action->timeout_ns / NS_PER_MS, .grace_ms = GRACE_MS};
    // The shell's complaint would show the URL's secret.
    options.is_silent = hook_action_is_bare_url(action);
    if (exec->ends_ms > 0) {
        int64_t left_ms = (int64_t)(exec->ends_ms - uv_now(exec->retry.loop)) - SHUTDOWN_GRACE_MS;
        options.grace_ms = SHUTDOWN_GRACE_MS;
        options.timeout_ms = MIN(options.timeout_ms, MAX(left_ms, 0));
    }
    return options;
}

// Starts the current hook's program. If that fails for lack of resources, it is retried later, so
// the event is not lost.
static void start(struct hook_exec *exec)
{
    const struct queued_event *event = exec->event;
    struct child_options options = child_options_of(exec);
    char *json = hook_event_json(current_hook(exec)->events, event->type, event->json);
    char **environment = json != NULL ? hook_event_environment(json) : NULL;
    int error = -ENOMEM;
    if (environment != NULL) {
        options.input = json;
        options.environment = environment;
        error = child_start(&exec->child, exec->retry.loop, &options, on_ended, exec);
    }
    if (error != 0) {
        char cause[120];
        snprintf(cause, sizeof cause, "cannot start: %s -> retrying", strerror(-error));
        log_hook(exec, ACTOR_LOG_WARNING, cause);
        uv_timer_start(&exec->retry, on_retry, RETRY_MS, 0);
    }
    hook_event_free_environment(environment);
    free(json);
}

static void log_dropped(struct hook_exec *exec)
{
    if (exec->is_dropping) {
        log_printf(ACTOR_LOG_WARNING,
                   "group %s: %" PRIu64 " events were dropped because the hooks were too slow",
                   exec->settings->name, exec->queue.dropped);
        exec->queue.dropped = 0;
        exec->is_dropping = false;
    }
}

static bool takes_event(const struct hook_exec *exec)
{
    const struct hook *hook = current_hook(exec);
    const uint64_t receiver = exec->event->receiver;
    if (hook->task.words == NULL || !hook_event_matches(hook->events, exec->event->type)) {
        return false;
    }
    return receiver == 0 || receiver == hook_receiver_key(exec->settings->hooks, exec->next);
}

// Advances to the next hook that subscribes to the current event or to a later event. Returns false
// when the queue is empty.
static bool find_next(struct hook_exec *exec)
{
    while (exec->event != NULL || (exec->event = hook_queue_pop(&exec->queue)) != NULL) {
        for (; exec->next < exec->settings->hook_count; exec->next++) {
            if (takes_event(exec)) {
                return true;
            }
        }
        if (exec->is_interrupted) {
            free(exec->event); // a join or leave runs again after the next start
        } else {
            hook_queue_finish(&exec->queue, exec->event);
        }
        exec->is_interrupted = false;
        exec->event = NULL;
        exec->next = 0;
        exec->settings = exec->latest;
    }
    return false;
}

static void run_next(struct hook_exec *exec)
{
    if (!find_next(exec)) {
        log_dropped(exec);
    } else if (exec->is_delayed && exec->event->type == ACTOR_EVENT_STEADY) {
        return;
    } else if (!exec->event->is_station && file_wait_is_needed(exec->event->type)) {
        uv_timer_start(&exec->retry, on_retry, FILE_WAIT_POLL_MS, 0);
    } else {
        start(exec);
    }
}

// --- Interface -----------------------------------------------------------------------------------

struct hook_exec *hook_exec_new(uv_loop_t *loop, const struct group_settings *settings,
                                int64_t wait_ms)
{
    struct hook_exec *exec = calloc(1, sizeof *exec);
    if (exec != NULL) {
        exec->settings = exec->latest = settings;
        hook_queue_init(&exec->queue, false);
        uv_timer_init(loop, &exec->retry);
        exec->retry.data = exec;
        if (wait_ms > 0) {
            uv_timer_start(&exec->retry, on_retry, (uint64_t)wait_ms, 0);
        }
    }
    return exec;
}

const struct group_settings *hook_exec_update(struct hook_exec *exec,
                                              const struct group_settings *settings)
{
    exec->latest = settings;
    if (exec->event != NULL) {
        return exec->settings;
    }
    exec->settings = settings;
    return NULL;
}

static bool is_wanted(const struct hook_exec *exec, enum actor_event_type type)
{
    const struct group_settings *settings = exec->latest;
    for (int i = 0; i < settings->hook_count; i++) {
        const struct hook *hook = &settings->hooks[i];
        if (hook->task.words != NULL && hook_event_matches(hook->events, type)) {
            return true;
        }
    }
    return false;
}

void hook_exec_enqueue(struct hook_exec *exec, enum actor_event_type type, const char *json,
                       bool is_reassert)
{
    if (!is_wanted(exec, type)) {
        return;
    }
    if (!hook_queue_push(&exec->queue, type, json, is_reassert)) {
        log_printf(ACTOR_LOG_ERROR, "group %s: cannot run the hooks on %s: out of memory",
                   exec->settings->name, hook_event_name(type));
    }
    if (exec->queue.dropped > 0 && !exec->is_dropping) {
        exec->is_dropping = true;
        log_printf(ACTOR_LOG_WARNING,
                   "group %s: %d events are queued for hooks -> dropping the oldest",
                   exec->settings->name, HOOK_QUEUE_MAX);
    }
    if (exec->event == NULL && !uv_is_active((uv_handle_t *)&exec->retry)) {
        if (file_wait_applies(type)) {
            uv_timer_start(&exec->retry, on_retry, 0, 0);
        } else {
            run_next(exec);
        }
    }
}

void hook_exec_feed(struct hook_exec *exec, const struct hook_source *source)
{
    exec->queue.source = source;
    if (exec->event == NULL && !uv_is_active((uv_handle_t *)&exec->retry)) {
        uv_timer_start(&exec->retry, on_retry, 0, 0);
    }
}

void hook_exec_delay_start(struct hook_exec *exec, bool is_delayed)
{
    bool was_waiting = exec->is_delayed && exec->event != NULL && exec->child == NULL &&
                       !uv_is_active((uv_handle_t *)&exec->retry);
    exec->is_delayed = is_delayed;
    if (was_waiting && !is_delayed) {
        run_next(exec);
    }
}

void hook_exec_begin_shutdown(struct hook_exec *exec, int64_t left_ms)
{
    uv_update_time(exec->retry.loop);
    exec->ends_ms = uv_now(exec->retry.loop) + (uint64_t)left_ms;
    hook_queue_begin_shutdown(&exec->queue);
    if (exec->child != NULL) {
        child_limit(exec->child, SHUTDOWN_MS, SHUTDOWN_GRACE_MS);
    }
}

void hook_exec_prepare_leave(struct hook_exec *exec)
{
    hook_queue_begin_shutdown(&exec->queue);
    if (exec->child != NULL && exec->event->type != ACTOR_EVENT_UNSTEADY &&
        exec->event->shard < 0) {
        child_limit(exec->child, SHUTDOWN_MS, SHUTDOWN_GRACE_MS);
    }
}

bool hook_exec_is_stopping(const struct hook_exec *exec)
{
    return hook_queue_has_unsteady(&exec->queue, exec->event);
}

void hook_exec_mark_unshards(const struct hook_exec *exec, bool *marks)
{
    hook_queue_mark_unshards(&exec->queue, exec->event, marks);
}

bool hook_exec_is_busy(const struct hook_exec *exec)
{
    return exec->event != NULL || exec->queue.count > 0;
}

void hook_exec_free(struct hook_exec *exec)
{
    if (exec == NULL) {
        return;
    }
    child_kill(exec->child);
    free(exec->event);
    hook_queue_clear(&exec->queue);
    uv_close((uv_handle_t *)&exec->retry, free_handle_data);
}
