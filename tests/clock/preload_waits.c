// SPDX-License-Identifier: MIT
// The functions that wait with a timeout. Each publishes its deadline, and then waits without one,
// until its event or the conductor's signal comes.
#include "preload.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <sys/epoll.h>
#include <sys/select.h>
#include <sys/signalfd.h>
#include <unistd.h>

enum { NS_PER_US = 1000, NS_PER_MS = 1000000 };

// The timeout that the C library gets for a semaphore or a condition. It lies in the far future
// until the signal comes, and then in the past. The library reads it again after each signal.
static _Thread_local struct timespec limit __attribute__((tls_model("initial-exec")));

static void on_wake(int number)
{
    (void)number;
    limit.tv_sec = 0;
}

static bool has_woken(void)
{
    atomic_signal_fence(memory_order_seq_cst);
    return limit.tv_sec == 0;
}

struct wait {
    _Atomic int64_t *deadline;
    sigset_t wake;  // the conductor's signal alone
    sigset_t saved; // the caller's mask
    sigset_t open;  // the mask during the wait
};

// Blocks the signal until the wait begins. `mask` is the one that the caller wants then, or NULL.
static void wait_begin(struct wait *wait, int64_t deadline_ns, const sigset_t *mask)
{
    // A program may have reset all handlers, as before an exec.
    sigaction(WAKE_SIGNAL, &(struct sigaction){.sa_handler = on_wake}, NULL);
    sigemptyset(&wait->wake);
    sigaddset(&wait->wake, WAKE_SIGNAL);
    pthread_sigmask(SIG_BLOCK, &wait->wake, &wait->saved);
    wait->open = mask != NULL ? *mask : wait->saved;
    sigdelset(&wait->open, WAKE_SIGNAL);
    limit = timespec_of(INT64_MAX / 2);
    wait->deadline = &shared_clock()->threads[gettid()].wake_ns;
    *wait->deadline = deadline_ns;
}

// Returns whether the deadline has fired, and keeps errno.
static bool wait_end(struct wait *wait)
{
    const int saved_errno = errno;
    const bool has_fired = atomic_exchange(wait->deadline, NO_DEADLINE) == NO_DEADLINE;
    // If the event came at the same time, the signal must not interrupt a later call.
    while (has_fired && !has_woken() && sigwaitinfo(&wait->wake, NULL) < 0) {
    }
    pthread_sigmask(SIG_SETMASK, &wait->saved, NULL);
    errno = saved_errno;
    return has_fired;
}

// Ends a wait for descriptors, which returns 0 at its deadline.
static int wait_result(struct wait *wait, int result)
{
    if (wait_end(wait) && result < 0 && errno == EINTR) {
        return 0;
    }
    return result;
}

static bool is_timed(const struct timespec *timeout)
{
    return timeout != NULL && ns_of(timeout) > 0;
}

// --- Descriptors ---

DECLARE_REAL(ppoll);
int ppoll(struct pollfd *fds, nfds_t count, const struct timespec *timeout, const sigset_t *mask)
{
    if (!is_timed(timeout)) {
        return REAL(ppoll)(fds, count, timeout, mask);
    }
    struct wait wait;
    wait_begin(&wait, deadline_after(timeout), mask);
    return wait_result(&wait, REAL(ppoll)(fds, count, NULL, &wait.open));
}

int poll(struct pollfd *fds, nfds_t count, int timeout_ms)
{
    const struct timespec timeout = timespec_of((int64_t)timeout_ms * NS_PER_MS);
    return ppoll(fds, count, timeout_ms < 0 ? NULL : &timeout, NULL);
}

// Programs that are built with _FORTIFY_SOURCE call this instead of poll().
int checked_poll(struct pollfd *fds, nfds_t count, int timeout_ms,
                 size_t size) __asm__("__poll_chk");
int checked_poll(struct pollfd *fds, nfds_t count, int timeout_ms, size_t size)
{
    (void)size;
    return poll(fds, count, timeout_ms);
}

DECLARE_REAL(epoll_pwait);
int epoll_pwait(int fd, struct epoll_event *events, int count, int timeout_ms, const sigset_t *mask)
{
    if (timeout_ms <= 0) {
        return REAL(epoll_pwait)(fd, events, count, timeout_ms, mask);
    }
    struct wait wait;
    wait_begin(&wait, virtual_now_ns() + (int64_t)timeout_ms * NS_PER_MS, mask);
    return wait_result(&wait, REAL(epoll_pwait)(fd, events, count, -1, &wait.open));
}

int epoll_wait(int fd, struct epoll_event *events, int count, int timeout_ms)
{
    return epoll_pwait(fd, events, count, timeout_ms, NULL);
}

DECLARE_REAL(pselect);
int pselect(int count, fd_set *restrict readable, fd_set *restrict writable,
            fd_set *restrict exceptional, const struct timespec *restrict timeout,
            const sigset_t *restrict mask)
{
    if (!is_timed(timeout)) {
        return REAL(pselect)(count, readable, writable, exceptional, timeout, mask);
    }
    struct wait wait;
    wait_begin(&wait, deadline_after(timeout), mask);
    const int result =
        wait_result(&wait, REAL(pselect)(count, readable, writable, exceptional, NULL, &wait.open));
    fd_set *const sets[] = {readable, writable, exceptional};
    for (size_t i = 0; result == 0 && i < sizeof sets / sizeof sets[0]; i++) {
        for (int fd = 0; sets[i] != NULL && fd < count; fd++) {
            FD_CLR(fd, sets[i]); // an interrupted call has left the sets as they were
        }
    }
    return result;
}

int select(int count, fd_set *restrict readable, fd_set *restrict writable,
           fd_set *restrict exceptional, struct timeval *restrict timeout)
{
    if (timeout == NULL) {
        return pselect(count, readable, writable, exceptional, NULL, NULL);
    }
    const struct timespec exact = {timeout->tv_sec, timeout->tv_usec * NS_PER_US};
    return pselect(count, readable, writable, exceptional, &exact, NULL);
}

// --- Sleeping ---

int clock_nanosleep(clockid_t id, int flags, const struct timespec *time, struct timespec *left)
{
    const bool is_absolute = (flags & TIMER_ABSTIME) != 0;
    const int64_t deadline_ns = is_absolute ? deadline_at(id, time) : deadline_after(time);
    struct wait wait;
    wait_begin(&wait, deadline_ns, NULL);
    REAL(ppoll)(NULL, 0, NULL, &wait.open);
    if (wait_end(&wait)) {
        return 0;
    }
    if (left != NULL && !is_absolute) {
        const int64_t left_ns = deadline_ns - virtual_now_ns();
        *left = timespec_of(left_ns > 0 ? left_ns : 0);
    }
    return EINTR;
}

int nanosleep(const struct timespec *duration, struct timespec *left)
{
    const int error = clock_nanosleep(CLOCK_MONOTONIC, 0, duration, left);
    if (error != 0) {
        errno = error;
        return -1;
    }
    return 0;
}

int usleep(useconds_t duration_us)
{
    const struct timespec duration = timespec_of((int64_t)duration_us * NS_PER_US);
    return nanosleep(&duration, NULL);
}

unsigned sleep(unsigned seconds)
{
    struct timespec left = {0};
    nanosleep(&(struct timespec){.tv_sec = seconds}, &left);
    return (unsigned)left.tv_sec;
}

// --- Signals ---

DECLARE_REAL(sigtimedwait);
int sigtimedwait(const sigset_t *restrict set, siginfo_t *restrict info,
                 const struct timespec *restrict timeout)
{
    if (!is_timed(timeout)) {
        return REAL(sigtimedwait)(set, info, timeout);
    }
    struct wait wait;
    sigset_t with_wake = *set;
    sigaddset(&with_wake, WAKE_SIGNAL);
    wait_begin(&wait, deadline_after(timeout), NULL);
    int result = REAL(sigtimedwait)(&with_wake, info, NULL);
    if (result == WAKE_SIGNAL) {
        on_wake(result);
        result = -1;
        errno = EAGAIN;
    }
    wait_end(&wait);
    return result;
}

// A program that reads all signals from a descriptor must not get the conductor's.
DECLARE_REAL(signalfd);
int signalfd(int fd, const sigset_t *set, int flags)
{
    sigset_t without_wake = *set;
    sigdelset(&without_wake, WAKE_SIGNAL);
    return REAL(signalfd)(fd, &without_wake, flags);
}

// --- Semaphores and conditions ---

DECLARE_REAL(sem_clockwait);
int sem_clockwait(sem_t *restrict semaphore, clockid_t id, const struct timespec *restrict time)
{
    struct wait wait;
    wait_begin(&wait, deadline_at(id, time), NULL);
    pthread_sigmask(SIG_SETMASK, &wait.open, NULL);
    const int result = REAL(sem_clockwait)(semaphore, CLOCK_MONOTONIC, &limit);
    pthread_sigmask(SIG_BLOCK, &wait.wake, NULL);
    if (wait_end(&wait) && result != 0) {
        errno = ETIMEDOUT;
    }
    return result;
}

int sem_timedwait(sem_t *restrict semaphore, const struct timespec *restrict time)
{
    return sem_clockwait(semaphore, CLOCK_REALTIME, time);
}

DECLARE_REAL(pthread_cond_clockwait);
int pthread_cond_clockwait(pthread_cond_t *restrict condition, pthread_mutex_t *restrict mutex,
                           clockid_t id, const struct timespec *restrict time)
{
    struct wait wait;
    wait_begin(&wait, deadline_at(id, time), NULL);
    pthread_sigmask(SIG_SETMASK, &wait.open, NULL);
    const int error = REAL(pthread_cond_clockwait)(condition, mutex, CLOCK_MONOTONIC, &limit);
    pthread_sigmask(SIG_BLOCK, &wait.wake, NULL);
    wait_end(&wait);
    return error;
}

// No function returns a condition's clock. But the two clocks are decades apart, so the time shows
// which one it belongs to.
int pthread_cond_timedwait(pthread_cond_t *restrict condition, pthread_mutex_t *restrict mutex,
                           const struct timespec *restrict time)
{
    const bool is_wall = ns_of(time) > shared_clock()->wall_offset_ns / 2;
    return pthread_cond_clockwait(condition, mutex, is_wall ? CLOCK_REALTIME : CLOCK_MONOTONIC,
                                  time);
}
