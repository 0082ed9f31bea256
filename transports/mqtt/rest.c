// SPDX-License-Identifier: MIT
#include "rest.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

// The kernel counts in ticks of up to 10 ms. A receiver that wakes too early waits a second more.
enum { MARGIN_MS = 20 };

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; // guards all changes below
static atomic_int keepalive_ms;                          // 0: no rest
static int sockets;
static int wake_fd = -1; // an eventfd, open while the receiver rests

void mqtt_rest_count_socket(int change)
{
    pthread_mutex_lock(&lock);
    sockets += change;
    pthread_mutex_unlock(&lock);
    mqtt_rest_end();
}

void mqtt_rest_begin(int keepalive_s)
{
    pthread_mutex_lock(&lock);
    keepalive_ms = sockets == 1 ? keepalive_s * 1000 : 0;
    pthread_mutex_unlock(&lock);
}

void mqtt_rest_end(void)
{
    pthread_mutex_lock(&lock);
    keepalive_ms = 0;
    if (wake_fd >= 0) {
        eventfd_write(wake_fd, 1);
    }
    pthread_mutex_unlock(&lock);
}

bool mqtt_rest_is_on(void)
{
    return keepalive_ms > 0;
}

// The library pings when it has sent nothing, or received nothing, for a keepalive.
static int64_t until_ping_ms(int fd)
{
    struct tcp_info info;
    socklen_t len = sizeof info;
    if (getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &len) != 0) {
        return 0;
    }
    int64_t sent_ms = info.tcpi_last_data_sent, received_ms = info.tcpi_last_data_recv;
    return keepalive_ms + MARGIN_MS - (sent_ms > received_ms ? sent_ms : received_ms);
}

// Returns -1 when the rest is over, or no descriptor is left.
static int open_wake(void)
{
    pthread_mutex_lock(&lock);
    int fd = wake_fd = mqtt_rest_is_on() ? eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK) : -1;
    pthread_mutex_unlock(&lock);
    return fd;
}

static void close_wake(void)
{
    pthread_mutex_lock(&lock);
    close(wake_fd);
    wake_fd = -1;
    pthread_mutex_unlock(&lock);
}

int mqtt_rest_poll(struct pollfd *connection, int timeout_ms)
{
    int64_t rest_ms = timeout_ms > 0 && mqtt_rest_is_on() ? until_ping_ms(connection->fd) : 0;
    int fd = rest_ms > timeout_ms ? open_wake() : -1;
    if (fd < 0) {
        return poll(connection, 1, timeout_ms);
    }
    struct pollfd both[] = {*connection, {.fd = fd, .events = POLLIN}};
    int ready = poll(both, 2, (int)rest_ms);
    close_wake();
    connection->revents = both[0].revents;
    return ready < 0 ? ready : connection->revents != 0;
}
