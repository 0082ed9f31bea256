// SPDX-License-Identifier: MIT
// The lock, the log and the random generator of a link.
#include "context.h"
#include "base/util/hash.h"

#include <stdarg.h>
#include <stdio.h>

// --- Locking and re-entrancy ---------------------------------------------------------------------

// The address of this variable identifies the thread.
static _Thread_local char self;

void link_lock_enable(struct actor_link *link)
{
    struct link_lock *lock = &link->lock;
    pthread_mutex_init(&lock->queue, NULL);
    pthread_mutex_init(&lock->mutex, NULL);
    lock->is_shared = true;
}

void link_lock_destroy(struct actor_link *link)
{
    struct link_lock *lock = &link->lock;
    if (lock->is_shared) {
        pthread_mutex_destroy(&lock->queue);
        pthread_mutex_destroy(&lock->mutex);
    }
    lock->is_shared = false;
}

struct actor_link *link_lock(const struct actor_link *link)
{
    struct actor_link *held = (struct actor_link *)link;
    struct link_lock *lock = &held->lock;
    if (!lock->is_shared) {
        return held;
    }
    if (atomic_load_explicit(&lock->owner, memory_order_relaxed) != &self) {
        pthread_mutex_lock(&lock->queue);
        pthread_mutex_lock(&lock->mutex);
        pthread_mutex_unlock(&lock->queue);
        atomic_store_explicit(&lock->owner, &self, memory_order_relaxed);
    }
    lock->depth++;
    return held;
}

void link_unlock(struct actor_link *link)
{
    struct link_lock *lock = &link->lock;
    if (lock->is_shared && --lock->depth == 0) {
        atomic_store_explicit(&lock->owner, NULL, memory_order_relaxed);
        pthread_mutex_unlock(&lock->mutex);
    }
}

bool link_begin_callback(struct actor_link *link)
{
    bool was_busy = link->busy;
    link->busy = true;
    if (!was_busy) {
        link->callback_ns = clock_boottime_ns();
    }
    return was_busy;
}

void link_end_callback(struct actor_link *link, bool was_busy)
{
    enum { SLOW_MS = 5 }; // half of the shortest gap, from which on a timer is late (rule J4)
    link->busy = was_busy;
    if (was_busy) {
        return;
    }

    int64_t now_ns = clock_boottime_ns();
    if (now_ns - link->callback_ns > SLOW_MS * NS_PER_MS) {
        link->blocked_for_ns = now_ns - link->callback_ns;
        link->unblocked_ns = now_ns;
    }
}

void link_wake(struct actor_link *link)
{
    if (link->lock.is_shared && !link->is_running) {
        uv_async_send(&link->wakeup);
    }
}

// --- Log, state and random numbers ---------------------------------------------------------------

void link_log(const struct actor_link *link, enum actor_log_level level, const char *format, ...)
{
    if (link->config.log == NULL || level > link->config.log_level) {
        return;
    }
    struct actor_link *called = (struct actor_link *)link;
    char line[1024];
    va_list args;
    va_start(args, format);
    vsnprintf(line, sizeof line, format, args);
    va_end(args);
    bool was_busy = link_begin_callback(called);
    link->config.log(link->config.log_context, level, line);
    link_end_callback(called, was_busy);
    // The log callback may have queued requests, so wake the loop to run them. If this call is
    // nested in another callback, the requests run when that callback returns.
    if (!was_busy && !TAILQ_EMPTY(&link->requesting)) {
        uv_async_send(&called->wakeup);
    }
}

bool link_has_only_broker(const struct actor_link *link)
{
    if (link->bond != NULL || link->ops->publish == NULL) {
        return false;
    }
    return link->ops->proves && link->ops->prove != NULL;
}

bool link_is_open(const struct actor_link *link)
{
    return link->state == LINK_DOWN || link->state == LINK_UP;
}

int64_t link_keepalive_ns(const struct actor_link *link)
{
    int64_t keepalive_ns = link->ops->proves ? link->config.keepalive_ns : 0;
    int64_t wanted_ns = link->ops->keepalive_ns != NULL && link->state != LINK_CLOSED
                            ? link->ops->keepalive_ns(link->transport)
                            : keepalive_ns;
    return wanted_ns < keepalive_ns ? wanted_ns : keepalive_ns;
}

uint32_t link_random(void *context)
{
    struct actor_link *link = context;
    link->random += SPLITMIX_GAMMA;
    return (uint32_t)(hash_mix(link->random) >> 32);
}
