// SPDX-License-Identifier: MIT
// The memory that the conductor shares with every process of a test. README.md has the design.
#ifndef CLOCK_SHARED_CLOCK_H
#define CLOCK_SHARED_CLOCK_H

#include <signal.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <time.h>

// The script `run` mounts a private file system there.
#define CLOCK_DIRECTORY "/dev/shm/virtual-clock"
#define CLOCK_STATE_PATH CLOCK_DIRECTORY "/state"
#define CLOCK_LIBRARY_PATH CLOCK_DIRECTORY "/preload.so"
#define CLOCK_TIMER_PREFIX CLOCK_DIRECTORY "/timer-"

#define NS_PER_S INT64_C(1000000000)

enum {
    NO_DEADLINE = 0,
    // Ends a timed wait. No program under test uses it, and its default action is harmless.
    WAKE_SIGNAL = SIGURG,
    THREAD_IDS = 1 << 22, // the kernel's limit; only the pages in use take memory
    TIMERS_MAX = 1 << 20,
    JUMPS_MAX = 1 << 24,
};

// All times are nanoseconds of the virtual CLOCK_BOOTTIME. The conductor clears a deadline when it
// fires.
struct thread_times {
    _Atomic int64_t wake_ns;  // the end of its timed wait
    _Atomic int64_t alarm_ns; // of alarm(), in the main thread's entry
    _Atomic int64_t start_ns; // 0 until the conductor has found the thread
};

struct jump {
    int64_t real_ns; // of the kernel's CLOCK_REALTIME
    int64_t from_ns;
};

struct shared_clock {
    _Atomic int64_t now_ns;
    int64_t wall_offset_ns; // CLOCK_REALTIME minus now_ns
    _Atomic int timer_count, jump_count;
    struct jump jumps[JUMPS_MAX];            // the first is the start of the test
    _Atomic int64_t timers_ns[TIMERS_MAX];   // one for each call of timerfd_create()
    struct thread_times threads[THREAD_IDS]; // by thread ID
};

// Saturates after a century, so that the sum of two results cannot overflow.
static inline int64_t ns_of(const struct timespec *time)
{
    const int64_t longest_s = INT64_C(4000000000);
    if (time->tv_sec > longest_s) {
        return longest_s * NS_PER_S;
    }
    return time->tv_sec * NS_PER_S + time->tv_nsec;
}

static inline struct timespec timespec_of(int64_t ns)
{
    return (struct timespec){.tv_sec = ns / NS_PER_S, .tv_nsec = ns % NS_PER_S};
}

// A timerfd is a datagram socket with this address, to which the conductor sends each expiry.
static inline struct sockaddr_un timer_address(int number)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    snprintf(address.sun_path, sizeof address.sun_path, CLOCK_TIMER_PREFIX "%d", number);
    return address;
}

#endif
