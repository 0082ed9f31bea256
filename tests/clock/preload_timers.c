// SPDX-License-Identifier: MIT
// The timers that run while a thread does something else: timerfd, and those that send SIGALRM.
#include "preload.h"

#include <err.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/timerfd.h>
#include <unistd.h>

enum { FAILURE = 125 };

// A socket, unlike an entry in a table of descriptors, follows fork(), dup() and close() by itself.
int timerfd_create(clockid_t id, int flags)
{
    if (id != CLOCK_MONOTONIC && id != CLOCK_BOOTTIME) {
        errx(FAILURE, "the virtual clock has no timerfd on clock %d", id);
    }
    const int number = atomic_fetch_add(&shared_clock()->timer_count, 1);
    if (number >= TIMERS_MAX) {
        errx(FAILURE, "the test has made more than %d timers", TIMERS_MAX);
    }
    const int fd = socket(AF_UNIX, SOCK_DGRAM | flags, 0); // the flags have the same values
    const struct sockaddr_un address = timer_address(number);
    if (fd >= 0 && bind(fd, (const struct sockaddr *)&address, sizeof address) != 0) {
        err(FAILURE, "cannot bind %s", address.sun_path);
    }
    return fd;
}

int timerfd_settime(int fd, int flags, const struct itimerspec *wanted, struct itimerspec *before)
{
    if (before != NULL || ns_of(&wanted->it_interval) != 0) {
        errx(FAILURE, "the virtual clock has no periodic timerfd, and returns no old setting");
    }
    struct sockaddr_un address = {0};
    socklen_t size = sizeof address;
    if (getsockname(fd, (struct sockaddr *)&address, &size) != 0) {
        return -1;
    }
    const long number = strtol(address.sun_path + strlen(CLOCK_TIMER_PREFIX), NULL, 10);
    _Atomic int64_t *deadline = &shared_clock()->timers_ns[number];

    const int saved_errno = errno;
    uint64_t unread = 0;
    *deadline = NO_DEADLINE;
    recv(fd, &unread, sizeof unread, MSG_DONTWAIT);
    errno = saved_errno;
    if (ns_of(&wanted->it_value) == 0) {
        return 0;
    }
    if ((flags & TFD_TIMER_ABSTIME) != 0) {
        *deadline = deadline_at(CLOCK_BOOTTIME, &wanted->it_value);
    } else {
        *deadline = deadline_after(&wanted->it_value);
    }
    return 0;
}

// Schedules SIGALRM for this process, or cancels it. Returns the time that was left.
static int64_t set_alarm(int64_t delay_ns)
{
    const int64_t now_ns = virtual_now_ns();
    _Atomic int64_t *deadline = &shared_clock()->threads[getpid()].alarm_ns;
    const int64_t old_ns =
        atomic_exchange(deadline, delay_ns == 0 ? NO_DEADLINE : now_ns + delay_ns);
    return old_ns > now_ns ? old_ns - now_ns : 0;
}

unsigned alarm(unsigned seconds)
{
    return (unsigned)((set_alarm(seconds * NS_PER_S) + NS_PER_S - 1) / NS_PER_S);
}

// timeout(1) and Check use a POSIX timer with the default action as a finer alarm(). The handle of
// such a timer is the address of this variable. All other timers stay the kernel's.
static char alarm_timer;

DECLARE_REAL(timer_create);
int timer_create(clockid_t id, struct sigevent *restrict event, timer_t *restrict timer)
{
    if (event != NULL || (id != CLOCK_REALTIME && id != CLOCK_MONOTONIC)) {
        return REAL(timer_create)(id, event, timer);
    }
    *timer = &alarm_timer;
    return 0;
}

DECLARE_REAL(timer_settime);
int timer_settime(timer_t timer, int flags, const struct itimerspec *restrict wanted,
                  struct itimerspec *restrict before)
{
    if (timer != &alarm_timer) {
        return REAL(timer_settime)(timer, flags, wanted, before);
    }
    if (flags != 0 || before != NULL || ns_of(&wanted->it_interval) != 0) {
        errx(FAILURE, "the virtual clock has only relative POSIX timers that expire once");
    }
    set_alarm(ns_of(&wanted->it_value));
    return 0;
}

DECLARE_REAL(timer_delete);
int timer_delete(timer_t timer)
{
    if (timer != &alarm_timer) {
        return REAL(timer_delete)(timer);
    }
    set_alarm(0);
    return 0;
}
