// SPDX-License-Identifier: MIT
// Runs a link's event loop: in the application's thread, embedded in another loop, or in its own
// thread. Also lets the application poll for events instead of using callbacks.
#include "base/os/thread.h"
#include "lib/link/link.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>

// Whether the caller is inside a callback or the running loop, which must not be re-entered.
static bool is_reentered(const struct actor_link *link)
{
    return link->busy || link->is_running;
}

// --- Run by the application ----------------------------------------------------------------------

static void run(struct actor_link *link, uv_run_mode mode)
{
    link->is_running = true;
    uv_run(&link->loop, mode);
    link->is_running = false;
}

// Waits for the thread that runs the loop.
static int join_thread(struct actor_link *link)
{
    link_lock(link);
    bool may_wait = !is_reentered(link) && !link->is_joined;
    link->is_joined |= may_wait;
    link_unlock(link);
    if (!may_wait) {
        return ACTOR_ESTATE;
    }
    pthread_join(link->thread, NULL);
    link->has_thread = link->is_joined = false;
    return link->error;
}

int actor_link_run(struct actor_link *link)
{
    if (link == NULL) {
        return ACTOR_EINVAL;
    }
    if (link->has_thread) {
        return join_thread(link);
    }
    if (is_reentered(link)) {
        return ACTOR_ESTATE;
    }
    if (!link->is_finished) {
        run(link, UV_RUN_DEFAULT);
    }
    return link->error;
}

void actor_link_stop(struct actor_link *link)
{
    if (link != NULL) {
        LINK_LOCK_SCOPE(link);
        link->stop_requested = true; // ends the link's thread
        uv_stop(&link->loop);
        link_wake(link);
    }
}

void actor_link_shutdown(struct actor_link *link)
{
    if (link != NULL) {
        LINK_LOCK_SCOPE(link);
        link->shutdown = true;
        link_run_deferred(link);
    }
}

int actor_link_fd(const struct actor_link *link)
{
    return link != NULL ? uv_backend_fd(&link->loop) : ACTOR_EINVAL;
}

int actor_link_timeout_ms(struct actor_link *link)
{
    if (link == NULL || is_reentered(link) || link->has_thread) {
        return 0;
    }
    // Run one iteration first: libuv adds newly started handles to its epoll set only then.
    uv_update_time(&link->loop);
    run(link, UV_RUN_NOWAIT);
    return !link->is_finished ? uv_backend_timeout(&link->loop) : 0;
}

int actor_link_dispatch(struct actor_link *link)
{
    if (link == NULL) {
        return ACTOR_EINVAL;
    }
    if (is_reentered(link) || link->has_thread) {
        return ACTOR_ESTATE;
    }
    run(link, UV_RUN_NOWAIT);
    return !link->is_finished ? ACTOR_OK : link->error != 0 ? link->error : ACTOR_ESTATE;
}

void *actor_link_loop(struct actor_link *link)
{
    return link != NULL ? &link->loop : NULL;
}

// --- Run by a thread -----------------------------------------------------------------------------

// Releases the lock while waiting, so other threads can call the library.
static void wait_for_input(struct actor_link *link)
{
    int timeout_ms = uv_backend_timeout(&link->loop);
    struct pollfd all = {.fd = uv_backend_fd(&link->loop), .events = POLLIN};
    link_unlock(link);
    poll(&all, 1, timeout_ms);
    link_lock(link);
}

static bool should_run(const struct actor_link *link)
{
    return !link->stop_requested && !link->is_finished;
}

static void thread_main(void *context)
{
    struct actor_link *link = context;
    link_lock(link);
    while (should_run(link)) {
        run(link, UV_RUN_NOWAIT);
        if (should_run(link)) {
            wait_for_input(link);
        }
    }
    link->has_ended = true;
    event_queue_end(&link->event_queue);
    link_unlock(link);
}

// Starts the loop's thread with all signals blocked, so that the application's threads receive
// them. Uses uv_thread_create(), which sizes the stack by RLIMIT_STACK; musl's pthread default is
// only 128 KiB.
static int start_thread(struct actor_link *link)
{
    sigset_t saved;
    thread_block_signals(&saved);
    int error = uv_thread_create(&link->thread, thread_main, link);
    thread_restore_signals(&saved);
    return error == 0 ? ACTOR_OK : ACTOR_ESTATE;
}

int actor_link_start(struct actor_link *link)
{
    if (link == NULL) {
        return ACTOR_EINVAL;
    }
    if (is_reentered(link) || link->has_thread || link->is_finished ||
        event_queue_fd(&link->event_queue) < 0) {
        return ACTOR_ESTATE;
    }
    link_lock_enable(link);
    link->stop_requested = link->has_ended = false;
    link->has_thread = true;
    int error = start_thread(link);
    link->has_thread = error == ACTOR_OK;
    return error;
}

// --- Freeing -------------------------------------------------------------------------------------

// Prints a message and aborts. Reports API misuse in functions that cannot return an error.
static _Noreturn void abort_misuse(const char *message)
{
    fprintf(stderr, "libasyncactor: %s\n", message);
    abort();
}

void actor_link_free(struct actor_link *link)
{
    if (link == NULL) {
        return;
    }
    link_lock(link);
    if (is_reentered(link)) {
        abort_misuse("actor_link_free() was called from a callback of the same link; "
                     "call actor_link_stop() there, and free the link after its loop has ended");
    }
    link_unlock(link);
    if (link->has_thread) {
        actor_link_stop(link);
        join_thread(link);
    }
    if (link->group_table.count > 0) {
        abort_misuse("actor_link_free() was called for a link that still has groups; call "
                     "actor_free() for each group first");
    }
    if (!LIST_EMPTY(&link->clients)) {
        abort_misuse("actor_link_free() was called for a link that still has clients; call "
                     "actor_client_free() for each client first");
    }
    link_close(link);
}

// --- Events without callbacks --------------------------------------------------------------------

void actor_keep_event(void *context, struct actor *actor, const struct actor_event *event)
{
    (void)context;
    struct actor_link *link = actor_get_link(actor);
    if (link != NULL && event != NULL) {
        LINK_LOCK_SCOPE(link);
        event_queue_push(&link->event_queue, event);
    }
}

int actor_link_events_fd(struct actor_link *link)
{
    if (link == NULL) {
        return ACTOR_EINVAL;
    }
    LINK_LOCK_SCOPE(link);
    int fd = event_queue_fd(&link->event_queue);
    return fd >= 0 ? fd : ACTOR_ESTATE;
}

// Returns 1 for an event, 0 if the queue is empty, or an error.
static int pop_event(struct actor_link *link, const struct actor_event **event)
{
    LINK_LOCK_SCOPE(link);
    if (is_reentered(link)) {
        return ACTOR_ESTATE;
    }
    *event = event_queue_pop(&link->event_queue);
    bool has_ended = link->has_thread ? link->has_ended : link->is_finished;
    return *event != NULL            ? 1
           : !has_ended              ? 0
           : link->error != ACTOR_OK ? link->error
                                     : ACTOR_ESTATE;
}

// Waits until an event may be available, or until `until_ns`. A link without a thread runs its loop
// here.
static void wait_until(struct actor_link *link, int64_t until_ns)
{
    int64_t left_ms =
        until_ns != NEVER ? (until_ns - clock_boottime_ns() + NS_PER_MS - 1) / NS_PER_MS : -1;
    int timeout_ms = left_ms > INT32_MAX ? INT32_MAX : (int)left_ms;
    struct pollfd all = {.events = POLLIN};
    if (link->has_thread) {
        all.fd = link->event_queue.fd;
        poll(&all, 1, timeout_ms);
        return;
    }
    int loop_ms = actor_link_timeout_ms(link);
    all.fd = uv_backend_fd(&link->loop);
    poll(&all, 1, loop_ms >= 0 && (timeout_ms < 0 || loop_ms < timeout_ms) ? loop_ms : timeout_ms);
    actor_link_dispatch(link);
}

int actor_link_next(struct actor_link *link, const struct actor_event **event, int64_t timeout_ns)
{
    if (link == NULL || event == NULL) {
        return ACTOR_EINVAL;
    }
    int64_t now_ns = clock_boottime_ns();
    bool is_endless = timeout_ns < 0 || timeout_ns > NEVER - now_ns;
    int64_t until_ns = is_endless ? NEVER : now_ns + timeout_ns;
    int result = pop_event(link, event);
    while (result == 0 && clock_boottime_ns() < until_ns) {
        wait_until(link, until_ns);
        result = pop_event(link, event);
    }
    return result;
}
