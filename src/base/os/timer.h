// SPDX-License-Identifier: MIT
// One-shot timers on a timerfd. Unlike libuv's timers, these can keep counting while the host is
// suspended.
#ifndef BASE_OS_TIMER_H
#define BASE_OS_TIMER_H

#include "clock.h"

#include <stdbool.h>
#include <stdint.h>
#include <sys/timerfd.h>
#include <unistd.h>

#define TIMER_NEVER INT64_MAX

// Returns a non-blocking descriptor that is readable after the timer has expired, or -1 with errno.
// The caller closes the descriptor.
static inline int timer_open(clockid_t id)
{
    return timerfd_create(id, TFD_NONBLOCK | TFD_CLOEXEC);
}

// Sets the expiry to a time on the timer's clock, and discards an unread expiry. A time in the past
// expires at once. TIMER_NEVER disarms the timer.
static inline void timer_set_at(int fd, int64_t at_ns)
{
    int64_t set_ns = at_ns == TIMER_NEVER ? 0 : at_ns > 0 ? at_ns : 1; // 0 disarms a timerfd
    const struct itimerspec spec = {.it_value = clock_timespec(set_ns)};
    timerfd_settime(fd, TFD_TIMER_ABSTIME, &spec, NULL);
}

// Sets the expiry relative to now. `delay_ns` must be positive. Returns false on failure.
static inline bool timer_set_after(int fd, int64_t delay_ns)
{
    const struct itimerspec spec = {.it_value = clock_timespec(delay_ns)};
    return timerfd_settime(fd, 0, &spec, NULL) == 0;
}

// Consumes an expiry. Returns false if none is pending.
static inline bool timer_take_expiry(int fd)
{
    uint64_t count;
    return read(fd, &count, sizeof count) > 0;
}

#endif
