// SPDX-License-Identifier: MIT
// Wraps a timerfd on CLOCK_BOOTTIME.
#include "alarm.h"

#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

enum { NS_PER_S = 1000000000 };

int64_t alarm_now_ns(void)
{
    struct timespec now;
    clock_gettime(CLOCK_BOOTTIME, &now);
    return now.tv_sec * INT64_C(1000000000) + now.tv_nsec;
}

int alarm_new(void)
{
    return timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC | TFD_NONBLOCK);
}

void alarm_set(int fd, int64_t at_ns)
{
    int64_t ns = at_ns > 0 ? at_ns : 1; // 0 would disarm the timer
    const struct itimerspec at = {
        .it_value = {.tv_sec = (time_t)(ns / NS_PER_S), .tv_nsec = (long)(ns % NS_PER_S)}};
    timerfd_settime(fd, TFD_TIMER_ABSTIME, &at, NULL);
}

void alarm_clear(int fd)
{
    timerfd_settime(fd, 0, &(struct itimerspec){0}, NULL);
}
