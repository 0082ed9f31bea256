// SPDX-License-Identifier: MIT
// Reads pending input before an expired timer fires.
//
// A process that was paused, or blocked by the application, finds expired timers together with
// unread packets. The packets must be processed before a timer fires. libuv runs its timers before
// it polls sockets, and handles descriptors in the order in which they became ready. An expired
// timer therefore checks whether any other descriptor of the loop is ready: a socket, or a wake-up
// from a thread (uv_async_t). If so, the timer waits for another loop iteration and checks again,
// because a transport may read a limited batch and more packets may arrive. Usually nothing is
// ready, and the check costs one system call and no wake-up.
//
// The check cannot see packets that a transport's thread has not read yet. A late timer suggests
// that the process was paused, including that thread, so the timer first waits for GRACE_NS.
#include "link_timer.h"
#include "base/os/timer.h"

#include <poll.h>

// The timer fires after this many loop iterations even if packets keep arriving.
enum { ITERATIONS_MAX = 256 };

#define LATE_NS (NS_PER_S / 10)  // a timer this late suggests that the process was paused
#define GRACE_NS (NS_PER_S / 50) // the time that a transport thread gets to read its socket

static void arm(struct link_timer *timer, int64_t at_ns)
{
    timer->at_ns = at_ns;
    timer_set_at(timer->fd, at_ns);
}

static bool is_anything_ready(const struct link_timer *timer)
{
    struct pollfd all = {.fd = uv_backend_fd(timer->poll.loop), .events = POLLIN};
    return poll(&all, 1, 0) > 0;
}

static void on_awake(uv_idle_t *idle)
{
    (void)idle;
}

static void on_iteration_end(uv_check_t *check);

// Fires the timer, or waits another loop iteration if input is still unread. The clock is read
// before polling, so the callback can rely on all packets up to `now_ns` having been read.
static void fire_or_read(struct link_timer *timer)
{
    int64_t now_ns = clock_boottime_ns();
    if (timer->iterations < ITERATIONS_MAX && is_anything_ready(timer)) {
        timer->stage = LINK_TIMER_READING;
        timer->iterations++;
        uv_check_start(&timer->after_reading, on_iteration_end);
        uv_idle_start(&timer->stay_awake, on_awake);
    } else {
        uv_check_stop(&timer->after_reading);
        uv_idle_stop(&timer->stay_awake);
        timer->stage = LINK_TIMER_SET;
        timer->fire(timer->context, now_ns);
    }
}

static void on_iteration_end(uv_check_t *check)
{
    fire_or_read(check->data);
}

static void start_reading(struct link_timer *timer)
{
    timer->iterations = 0;
    fire_or_read(timer);
}

static void on_expiry(uv_poll_t *poll, int status, int events)
{
    struct link_timer *timer = poll->data;
    (void)status;
    (void)events;
    if (!timer_take_expiry(timer->fd)) {
        return;
    }
    int64_t now_ns = clock_boottime_ns();
    bool is_late = now_ns - timer->at_ns > LATE_NS;
    timer->at_ns = TIMER_NEVER;
    if (timer->stage == LINK_TIMER_SET && is_late) {
        timer->stage = LINK_TIMER_LATE;
        arm(timer, now_ns + GRACE_NS);
    } else if (timer->stage != LINK_TIMER_READING) {
        start_reading(timer);
    }
}

void link_timer_set(struct link_timer *timer, int64_t at_ns)
{
    if (timer->stage == LINK_TIMER_SET && at_ns != timer->at_ns) {
        arm(timer, at_ns);
    }
}

void link_timer_expire(struct link_timer *timer)
{
    if (timer->stage == LINK_TIMER_SET) {
        start_reading(timer);
    }
}

bool link_timer_open(struct link_timer *timer, uv_loop_t *loop, link_timer_fn *fire, void *context)
{
    *timer = (struct link_timer){
        .fd = timer_open(CLOCK_BOOTTIME), .at_ns = TIMER_NEVER, .fire = fire, .context = context};
    if (timer->fd < 0) {
        return false;
    }
    uv_check_init(loop, &timer->after_reading);
    uv_idle_init(loop, &timer->stay_awake);
    uv_poll_init(loop, &timer->poll, timer->fd);
    timer->poll.data = timer->after_reading.data = timer;
    uv_poll_start(&timer->poll, UV_READABLE, on_expiry);
    return true;
}

void link_timer_close(struct link_timer *timer)
{
    if (timer->fd >= 0) {
        uv_close((uv_handle_t *)&timer->after_reading, NULL);
        uv_close((uv_handle_t *)&timer->stay_awake, NULL);
        uv_close((uv_handle_t *)&timer->poll, NULL);
        close(timer->fd);
    }
}
