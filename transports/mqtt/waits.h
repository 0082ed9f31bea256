// SPDX-License-Identifier: MIT
// How the two threads of the Paho library wait. The library calls these functions in the place of
// the system's (calls.h); arguments and results are those of the system's.
#ifndef TRANSPORTS_MQTT_WAITS_H
#define TRANSPORTS_MQTT_WAITS_H

#include <poll.h>
#include <pthread.h>
#include <sys/uio.h>
#include <unistd.h>

// --- The thread that receives ---

// poll(): confirms at once the bytes that have come. Most brokers keep a small packet back until
// the packet before is confirmed, and the system would confirm 40 ms later. A lone
// connection may be waited for longer than the timeout (rest.h).
int mqtt_waits_poll(struct pollfd *polls, nfds_t count, int timeout_ms);

// Lets that poll pause for so long whenever all is read; 0: no longer. Several packets then share
// one wake-up. A poll of several sockets never pauses. Any thread may call this.
void mqtt_waits_batch(useconds_t us);

// usleep(): returns at once when this thread's last poll has waited as long in vain. The library
// would be deaf for 100 ms after each silent second.
int mqtt_waits_sleep(useconds_t us);

// --- The thread that sends; the library has one condition variable ---

// Keep the calling thread's signals back, and give them as one. The sender wakes once for all the
// requests between the two calls.
void mqtt_waits_hold(void);
void mqtt_waits_release(void);

// writev(): the sender's packets leave in one segment, when it waits again or turns to another
// socket. TLS does not come here.
ssize_t mqtt_waits_write(int fd, const struct iovec *parts, int count);

// close() of a socket, by any thread: both threads leave this descriptor alone from now on.
int mqtt_waits_close(int fd);

// pthread_cond_signal(): remembers the signal.
int mqtt_waits_signal(pthread_cond_t *condition);

// pthread_cond_timedwait(): returns at once after a signal that came before the wait. The library
// looks at its queue without this lock, and a request would lie there for a second. At rest
// (rest.h) it waits 10 s longer.
int mqtt_waits_await_signal(pthread_cond_t *condition, pthread_mutex_t *lock,
                            const struct timespec *until);

#endif
