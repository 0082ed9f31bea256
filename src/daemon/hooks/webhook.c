// SPDX-License-Identifier: MIT
// Delivers events to HTTP hooks, with one queue and one backoff for each URL.
#include "webhook.h"

#include "daemon/agent/file_wait.h"
#include "hook_event.h"
#include "hook_queue.h"

#include "daemon/agent/uv_handle.h"
#include "daemon/base/log.h"
#include "daemon/http/client.h"
#include "os/backoff.h"
#include "util/time_units.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

// The initial and the maximum backoff after a failed delivery.
enum { PAUSE_MS = 500, PAUSE_MAX_MS = 30000 };

struct receiver {
    struct receiver *next;
    const struct group_settings *settings;
    const struct hook_action *task;
    uint64_t events; // the union over all hooks with this URL
    struct hook_queue queue;
    struct queued_event *event; // the event in flight
    struct http_target *caller;
    uv_timer_t again;
    struct backoff backoff; // inactive: the last request got a final response
    bool is_ending;
};

struct webhooks {
    struct receiver *first;
};

// --- Delivery ------------------------------------------------------------------------------------

static void say(const struct receiver *receiver, enum actor_log_level level, const char *what)
{
    log_printf(level, "group %s: %s %s", receiver->settings->name,
               hook_action_name(receiver->task).text, what);
}

static void tell_next(struct receiver *receiver);

static void on_again(uv_timer_t *timer)
{
    tell_next(timer->data);
}

static void pause_telling(struct receiver *receiver, const char *why)
{
    if (!backoff_is_active(&receiver->backoff)) {
        say(receiver, ACTOR_LOG_WARNING, why);
    }
    hook_queue_requeue(&receiver->queue, receiver->event);
    receiver->event = NULL;
    uv_timer_start(&receiver->again, on_again, backoff_take_ms(&receiver->backoff), 0);
}

// Transient errors are retried. A refused event is dropped, because a retry would be refused too.
static void on_answered(void *context, int status, const char *why)
{
    struct receiver *receiver = context;
    bool is_taken = status >= 200 && status < 300;
    bool is_refused =
        status >= 300 && status < 500 && status != 408 && status != 425 && status != 429;
    char text[400];
    if (status != 0) {
        snprintf(text, sizeof text, "answers with status %d", status);
    } else {
        snprintf(text, sizeof text, "gives no answer: %s", why);
    }
    if (!is_taken && !is_refused && !receiver->is_ending) {
        pause_telling(receiver, text);
        return;
    }
    if (!is_taken) {
        say(receiver, ACTOR_LOG_WARNING, text);
    } else if (backoff_is_active(&receiver->backoff)) {
        say(receiver, ACTOR_LOG_NOTICE, "answers again");
    }
    backoff_reset(&receiver->backoff);
    free(receiver->event);
    receiver->event = NULL;
    tell_next(receiver);
}

static void tell_next(struct receiver *receiver)
{
    const struct queued_event *first = TAILQ_FIRST(&receiver->queue.list);
    if (first != NULL && !receiver->is_ending && file_wait_is_needed(first->type)) {
        uv_timer_start(&receiver->again, on_again, FILE_WAIT_POLL_MS, 0);
        return;
    }
    receiver->event = hook_queue_pop(&receiver->queue);
    if (receiver->event == NULL) {
        return;
    }
    char *json = hook_event_json(receiver->events, receiver->event->type, receiver->event->json);
    if (json == NULL || !http_target_send(receiver->caller, json)) {
        pause_telling(receiver, "is not told now: there is no memory");
    }
    free(json);
}

static void tell(struct receiver *receiver, enum actor_event_type type, const char *json,
                 bool is_reassert)
{
    if (!hook_event_matches(receiver->events, type)) {
        return;
    }
    if (!hook_queue_push(&receiver->queue, type, json, is_reassert)) {
        say(receiver, ACTOR_LOG_ERROR, "is not told of an event: there is no memory");
    }
    if (receiver->event == NULL && !uv_is_active((uv_handle_t *)&receiver->again)) {
        if (file_wait_applies(type) && !receiver->is_ending) {
            uv_timer_start(&receiver->again, on_again, 0, 0);
        } else {
            tell_next(receiver);
        }
    }
}

// --- Life cycle ----------------------------------------------------------------------------------

static void free_receiver(struct receiver *receiver)
{
    http_target_free(receiver->caller);
    free(receiver->event);
    hook_queue_clear(&receiver->queue);
    uv_close((uv_handle_t *)&receiver->again, free_handle_data);
}

static struct receiver *new_receiver(uv_loop_t *loop, struct http_client *client,
                                     const struct group_settings *settings,
                                     const struct hook_action *task)
{
    struct receiver *receiver = calloc(1, sizeof *receiver);
    if (receiver == NULL) {
        return NULL;
    }
    receiver->settings = settings;
    receiver->backoff = backoff_make(PAUSE_MS, PAUSE_MAX_MS);
    receiver->task = task;
    receiver->caller =
        http_target_new(client, task->url, task->timeout_ns / NS_PER_MS, on_answered, receiver);
    hook_queue_init(&receiver->queue, true);
    uv_timer_init(loop, &receiver->again);
    receiver->again.data = receiver;
    if (receiver->caller == NULL) {
        free_receiver(receiver);
        return NULL;
    }
    return receiver;
}

// Returns the list link that points to the URL's receiver, or the final NULL link.
static struct receiver **find(struct webhooks *receivers, const char *url)
{
    struct receiver **at = &receivers->first;
    while (*at != NULL && strcmp((*at)->task->url, url) != 0) {
        at = &(*at)->next;
    }
    return at;
}

struct webhooks *webhooks_new(uv_loop_t *loop, struct http_client *client,
                              const struct group_settings *settings)
{
    struct webhooks *receivers = calloc(1, sizeof *receivers);
    for (int i = 0; receivers != NULL && i < settings->hook_count; i++) {
        const struct hook *hook = &settings->hooks[i];
        if (hook->task.url == NULL) {
            continue;
        }
        struct receiver **at = find(receivers, hook->task.url);
        *at = *at != NULL ? *at : new_receiver(loop, client, settings, &hook->task);
        if (*at == NULL) {
            webhooks_free(receivers);
            return NULL;
        }
        (*at)->events |= hook->events;
    }
    return receivers;
}

void webhooks_inherit(struct webhooks *receivers, struct webhooks *old)
{
    for (struct receiver **at = &receivers->first; *at != NULL; at = &(*at)->next) {
        struct receiver *fresh = *at, **old_at = find(old, fresh->task->url), *kept = *old_at;
        if (kept != NULL && hook_action_equal(kept->task, fresh->task)) {
            *old_at = kept->next;
            *at = kept;
            kept->next = fresh->next;
            kept->settings = fresh->settings;
            kept->task = fresh->task;
            kept->events = fresh->events;
            free_receiver(fresh);
        }
    }
    webhooks_free(old);
}

void webhooks_enqueue(struct webhooks *receivers, enum actor_event_type type, const char *json,
                      bool is_reassert)
{
    for (struct receiver *one = receivers->first; one != NULL; one = one->next) {
        tell(one, type, json, is_reassert);
    }
}

void webhooks_begin_shutdown(struct webhooks *receivers)
{
    for (struct receiver *one = receivers->first; one != NULL; one = one->next) {
        one->is_ending = true;
        hook_queue_begin_shutdown(&one->queue);
        if (uv_is_active((uv_handle_t *)&one->again)) {
            uv_timer_start(&one->again, on_again, 0, 0);
        }
    }
}

bool webhooks_are_busy(const struct webhooks *receivers)
{
    bool are_busy = false;
    for (const struct receiver *one = receivers->first; one != NULL; one = one->next) {
        are_busy |= one->event != NULL || one->queue.count > 0;
    }
    return are_busy;
}

bool webhooks_are_stopping(const struct webhooks *receivers)
{
    bool is_any = false;
    for (const struct receiver *one = receivers->first; one != NULL; one = one->next) {
        is_any |= one->event != NULL && hook_queue_has_unsteady(&one->queue, one->event);
    }
    return is_any;
}

void webhooks_free(struct webhooks *receivers)
{
    while (receivers != NULL && receivers->first != NULL) {
        struct receiver *first = receivers->first;
        receivers->first = first->next;
        free_receiver(first);
    }
    free(receivers);
}
