// SPDX-License-Identifier: MIT
// The functions that read a clock.
#include "preload.h"

#include <dlfcn.h>
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <unistd.h>

enum {
    // Each reading takes this long. Stamps then have an order, and a loop that polls the clock
    // ends.
    READING_NS = 1000,
    NS_PER_US = 1000,
    FAILURE = 125,
};

// A sanitizer reads the clock while it starts, when its own open() and mmap() do not work yet.
struct shared_clock *shared_clock(void)
{
    static struct shared_clock *_Atomic clock;
    if (clock == NULL) {
        const int saved_errno = errno;
        const long fd = syscall(SYS_openat, AT_FDCWD, CLOCK_STATE_PATH, O_RDWR | O_CLOEXEC);
        const long address = syscall(SYS_mmap, NULL, sizeof *clock, PROT_READ | PROT_WRITE,
                                     MAP_SHARED, fd, (off_t)0);
        if (address == -1) {
            err(FAILURE, "cannot map %s", CLOCK_STATE_PATH);
        }
        syscall(SYS_close, fd);
        clock = (struct shared_clock *)address; // NOLINT(performance-no-int-to-ptr)
        errno = saved_errno;
    }
    return clock;
}

// Later, the program may have no descriptor left, or another root directory.
__attribute__((constructor)) static void attach(void)
{
    shared_clock();
}

any_function next_definition(_Atomic any_function *cache, const char *name)
{
    if (*cache == NULL) {
        const union {
            void *object;
            any_function function;
        } found = {.object = dlsym(RTLD_NEXT, name)};
        *cache = found.function;
    }
    return *cache;
}

int64_t virtual_now_ns(void)
{
    return atomic_fetch_add(&shared_clock()->now_ns, READING_NS);
}

static int64_t offset_of(clockid_t id)
{
    const bool is_wall = id == CLOCK_REALTIME || id == CLOCK_REALTIME_COARSE || id == CLOCK_TAI;
    return is_wall ? shared_clock()->wall_offset_ns : 0;
}

int64_t deadline_at(clockid_t id, const struct timespec *time)
{
    const int64_t deadline_ns = ns_of(time) - offset_of(id), now_ns = virtual_now_ns();
    return deadline_ns > now_ns ? deadline_ns : now_ns;
}

int64_t deadline_after(const struct timespec *duration)
{
    return virtual_now_ns() + ns_of(duration);
}

int clock_gettime(clockid_t id, struct timespec *time)
{
    const bool counts_cpu =
        id == CLOCK_PROCESS_CPUTIME_ID || id == CLOCK_THREAD_CPUTIME_ID || id < 0;
    if (counts_cpu) {
        return (int)syscall(SYS_clock_gettime, id, time);
    }
    *time = timespec_of(virtual_now_ns() + offset_of(id));
    return 0;
}

int gettimeofday(struct timeval *restrict time, void *restrict zone)
{
    (void)zone;
    const struct timespec now = timespec_of(virtual_now_ns() + offset_of(CLOCK_REALTIME));
    *time = (struct timeval){.tv_sec = now.tv_sec, .tv_usec = now.tv_nsec / NS_PER_US};
    return 0;
}

time_t time(time_t *result)
{
    const time_t now = (virtual_now_ns() + offset_of(CLOCK_REALTIME)) / NS_PER_S;
    if (result != NULL) {
        *result = now;
    }
    return now;
}
