// SPDX-License-Identifier: MIT
// Implements the CLOCK_BOOTTIME timer with a timerfd.
#include "boot_timer.h"

#include <errno.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

#define NS_PER_S INT64_C(1000000000)

int64_t boot_now_ns(void)
{
    struct timespec now;
    clock_gettime(CLOCK_BOOTTIME, &now);
    return now.tv_sec * NS_PER_S + now.tv_nsec;
}

static void on_readable(uv_poll_t *poll, int status, int events)
{
    struct boot_timer *timer = (struct boot_timer *)poll;
    uint64_t times;
    (void)status;
    (void)events;
    if (read(timer->fd, &times, sizeof times) > 0) {
        timer->at_ns = INT64_MAX;
        timer->on_due(timer->context);
    }
}

bool boot_timer_open(struct boot_timer *timer, uv_loop_t *loop, void (*on_due)(void *context),
                     void *context)
{
    timer->on_due = on_due;
    timer->context = context;
    timer->at_ns = INT64_MAX;
    timer->fd = timerfd_create(CLOCK_BOOTTIME, TFD_NONBLOCK | TFD_CLOEXEC);
    if (timer->fd < 0) {
        return false;
    }
    uv_poll_init(loop, &timer->poll, timer->fd);
    uv_poll_start(&timer->poll, UV_READABLE, on_readable);
    return true;
}

void boot_timer_set(struct boot_timer *timer, int64_t at_ns)
{
    if (at_ns == timer->at_ns) {
        return;
    }
    timer->at_ns = at_ns;
    int64_t set_ns = at_ns == INT64_MAX ? 0 : at_ns > 0 ? at_ns : 1; // 0 disarms a timerfd
    struct itimerspec when = {
        .it_value = {.tv_sec = (time_t)(set_ns / NS_PER_S), .tv_nsec = (long)(set_ns % NS_PER_S)}};
    timerfd_settime(timer->fd, TFD_TIMER_ABSTIME, &when, NULL);
}

void boot_timer_close(struct boot_timer *timer, uv_close_cb on_closed)
{
    uv_poll_stop(&timer->poll);
    close(timer->fd);
    uv_close((uv_handle_t *)&timer->poll, on_closed);
}
