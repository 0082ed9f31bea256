// SPDX-License-Identifier: MIT
#include "waits.h"
#include "rest.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <sys/socket.h>
#include <time.h>

// --- The thread that receives --------------------------------------------------------------------

static _Thread_local int waited_ms; // in vain, by this thread's last poll
static atomic_uint batch_us;

void mqtt_waits_batch(useconds_t us)
{
    batch_us = us;
}

// Takes the result of a poll, and returns it.
static int confirm_ready(const struct pollfd *polls, nfds_t count, int ready)
{
    const int on = 1;
    for (nfds_t i = 0; i < count && ready > 0; i++) {
        if ((polls[i].revents & POLLIN) != 0) { // the option does not last
            setsockopt(polls[i].fd, IPPROTO_TCP, TCP_QUICKACK, &on, sizeof on);
        }
    }
    return ready;
}

// The pause is a part of the timeout, by which the library keeps its connection alive.
static int poll_for_batch(struct pollfd *one, int timeout_ms, useconds_t pause_us)
{
    int ready = poll(one, 1, 0);
    if (ready != 0) {
        return ready;
    }
    usleep(pause_us);
    return confirm_ready(one, 1, poll(one, 1, timeout_ms - (int)(pause_us / 1000)));
}

int mqtt_waits_poll(struct pollfd *polls, nfds_t count, int timeout_ms)
{
    useconds_t pause_us = batch_us;
    bool gathers = pause_us > 0 && count == 1 && timeout_ms > (int)(pause_us / 1000);
    int ready = gathers      ? poll_for_batch(polls, timeout_ms, pause_us)
                : count == 1 ? confirm_ready(polls, 1, mqtt_rest_poll(polls, timeout_ms))
                             : confirm_ready(polls, count, poll(polls, count, timeout_ms));
    waited_ms = ready == 0 ? timeout_ms : 0;
    return ready;
}

// A library without sockets does not poll. Only its sleep keeps the thread from spinning then.
int mqtt_waits_sleep(useconds_t us)
{
    bool has_waited = waited_ms > (int)(us / 1000);
    waited_ms = 0;
    return has_waited ? 0 : usleep(us);
}

// --- The thread that sends -----------------------------------------------------------------------

static atomic_bool is_signalled;
static pthread_mutex_t *_Atomic sender_lock; // NULL: the sender has never waited
static _Thread_local bool is_sender, holds_signals;
static _Thread_local pthread_cond_t *held;                    // is to be signalled
static atomic_int corked_fd = -1;                             // has bytes that wait for more
static pthread_mutex_t cork_lock = PTHREAD_MUTEX_INITIALIZER; // keeps that socket open

void mqtt_waits_hold(void)
{
    holds_signals = sender_lock != NULL;
}

void mqtt_waits_release(void)
{
    holds_signals = false;
    if (held != NULL) {
        pthread_mutex_lock(sender_lock);
        is_signalled = true;
        pthread_mutex_unlock(sender_lock);
        pthread_cond_signal(held);
        held = NULL;
    }
}

int mqtt_waits_signal(pthread_cond_t *condition)
{
    if (holds_signals) {
        held = condition;
        return 0;
    }
    is_signalled = true;
    return pthread_cond_signal(condition);
}

static void uncork(void)
{
    const int off = 0;
    pthread_mutex_lock(&cork_lock);
    if (corked_fd >= 0) {
        setsockopt(corked_fd, IPPROTO_TCP, TCP_CORK, &off, sizeof off);
        corked_fd = -1;
    }
    pthread_mutex_unlock(&cork_lock);
}

int mqtt_waits_close(int fd)
{
    int expected = fd;
    pthread_mutex_lock(&cork_lock);
    atomic_compare_exchange_strong(&corked_fd, &expected, -1);
    pthread_mutex_unlock(&cork_lock);
    mqtt_rest_count_socket(-1);
    return close(fd);
}

ssize_t mqtt_waits_write(int fd, const struct iovec *parts, int count)
{
    const struct msghdr message = {.msg_iov = (struct iovec *)parts, .msg_iovlen = (size_t)count};
    if (is_sender && fd != corked_fd) {
        uncork();
        corked_fd = fd;
    }
    return sendmsg(fd, &message, is_sender ? MSG_MORE : 0);
}

int mqtt_waits_await_signal(pthread_cond_t *condition, pthread_mutex_t *lock,
                            const struct timespec *until)
{
    enum { REST_S = 10 }; // a client of the program's own may be waiting to reconnect
    const struct timespec end = {until->tv_sec + (mqtt_rest_is_on() ? REST_S : 0), until->tv_nsec};
    is_sender = true;
    sender_lock = lock;
    uncork();
    int error = is_signalled ? 0 : pthread_cond_timedwait(condition, lock, &end);
    is_signalled = false;
    return error;
}
