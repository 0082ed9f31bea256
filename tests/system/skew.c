// SPDX-License-Identifier: MIT
// For LD_PRELOAD: a program whose clocks run too fast or too slowly. From CLOCK_BASE on (seconds of
// CLOCK_BOOTTIME, which is CLOCK_MONOTONIC's too on a host that never slept), CLOCK_BOOTTIME and
// CLOCK_MONOTONIC run CLOCK_RATE times as fast as they should, and timerfds follow them.
// CLOCK_WALL_SHIFT, if set, adds that many seconds to CLOCK_REALTIME.
#include <dlfcn.h>
#include <stdbool.h>
#include <stdlib.h>
#include <sys/timerfd.h>
#include <time.h>

static const double NS_PER_S = 1e9;

static double setting(const char *name)
{
    const char *text = getenv(name);
    if (text == NULL) {
        abort();
    }
    return strtod(text, NULL);
}

static double rate(void)
{
    return setting("CLOCK_RATE");
}

static double base_ns(void)
{
    return setting("CLOCK_BASE") * NS_PER_S;
}

static double ns_of(const struct timespec *time)
{
    return (double)time->tv_sec * NS_PER_S + (double)time->tv_nsec;
}

static struct timespec timespec_of(double ns)
{
    long long whole = (long long)ns;
    return (struct timespec){(time_t)(whole / 1000000000), (long)(whole % 1000000000)};
}

static bool is_skewed(clockid_t clock)
{
    return clock == CLOCK_BOOTTIME || clock == CLOCK_MONOTONIC;
}

// The next definition may be that of the virtual clock.
int clock_gettime(clockid_t clock, struct timespec *time)
{
    int (*next)(clockid_t, struct timespec *) = NULL;
    *(void **)&next = dlsym(RTLD_NEXT, "clock_gettime");
    int status = next(clock, time);
    if (status == 0 && is_skewed(clock)) {
        *time = timespec_of(base_ns() + (ns_of(time) - base_ns()) * rate());
    } else if (status == 0 && clock == CLOCK_REALTIME && getenv("CLOCK_WALL_SHIFT") != NULL) {
        time->tv_sec += (time_t)setting("CLOCK_WALL_SHIFT");
    }
    return status;
}

// A timer that is due at once stays so, and one that is off (0) stays off.
static struct timespec true_time(const struct timespec *skewed, bool is_moment)
{
    double ns = ns_of(skewed);
    if (ns <= 0) {
        return *skewed;
    }
    double due_ns = is_moment ? base_ns() + (ns - base_ns()) / rate() : ns / rate();
    return timespec_of(due_ns < 1 ? 1 : due_ns);
}

int timerfd_settime(int fd, int flags, const struct itimerspec *wanted, struct itimerspec *before)
{
    struct itimerspec set = {
        .it_value = true_time(&wanted->it_value, (flags & TFD_TIMER_ABSTIME) != 0),
        .it_interval = true_time(&wanted->it_interval, false),
    };
    int (*next)(int, int, const struct itimerspec *, struct itimerspec *) = NULL;
    *(void **)&next = dlsym(RTLD_NEXT, "timerfd_settime");
    return next(fd, flags, &set, before);
}
