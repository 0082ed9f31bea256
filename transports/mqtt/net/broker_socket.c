// SPDX-License-Identifier: MIT
#include "broker_socket.h"
#include "transports/common/forks.h"
#include "transports/common/host.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/tcp.h>
#include <netinet/in.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

// Returns the local port of `fd`, or 0 if `fd` is not a bound IP socket.
static unsigned local_port(int fd)
{
    union {
        struct sockaddr any;
        struct sockaddr_in ipv4;
        struct sockaddr_in6 ipv6;
    } address = {.ipv6 = {0}};
    socklen_t len = sizeof address;
    if (getsockname(fd, &address.any, &len) != 0) {
        return 0;
    }
    return address.any.sa_family == AF_INET    ? ntohs(address.ipv4.sin_port)
           : address.any.sa_family == AF_INET6 ? ntohs(address.ipv6.sin6_port)
                                               : 0;
}

// /proc/self/fd is empty once the main thread has ended, so it only serves kernels before 3.17.
static DIR *open_descriptors(void)
{
    DIR *descriptors = opendir("/proc/thread-self/fd");
    if (descriptors == NULL && errno == ENOENT) {
        return opendir("/proc/self/fd");
    }
    return descriptors;
}

// Returns the next IP socket of the process and its local port, or -1 at the end.
static int next_socket(DIR *descriptors, unsigned *port)
{
    const struct dirent *entry;
    while ((entry = readdir(descriptors)) != NULL) {
        int fd = (int)strtol(entry->d_name, NULL, 10);
        if (entry->d_name[0] != '.' && (*port = local_port(fd)) != 0) {
            return fd;
        }
    }
    return -1;
}

static bool is_connected_to(int fd, const struct mqtt_address *peers, size_t count)
{
    struct sockaddr_storage peer = {0};
    socklen_t len = sizeof peer;
    if (getpeername(fd, (struct sockaddr *)&peer, &len) != 0) {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        if (peers[i].len == len && memcmp(&peers[i].socket, &peer, len) == 0) {
            return true;
        }
    }
    return false;
}

// Paho does not set SO_LINGER, so a socket that has it belongs to another connection.
static bool has_linger(int fd)
{
    struct linger linger;
    socklen_t len = sizeof linger;
    return getsockopt(fd, SOL_SOCKET, SO_LINGER, &linger, &len) == 0 && linger.l_onoff != 0;
}

static void enable(int fd, int tcp_option)
{
    const int on = 1;
    setsockopt(fd, IPPROTO_TCP, tcp_option, &on, sizeof on);
}

void mqtt_socket_disable_delay(int fd)
{
    enable(fd, TCP_NODELAY);
}

void mqtt_socket_prepare(struct mqtt_socket *socket)
{
    unsigned port;
    socket->fd = -1;
    forks_block();
    socket->candidate_count = 0;
    forks_unblock();
    memset(socket->old_ports, 0, sizeof socket->old_ports);
    DIR *descriptors = open_descriptors();
    if (descriptors == NULL) {
        return;
    }
    while (next_socket(descriptors, &port) >= 0) {
        socket->old_ports[port / 8] |= (uint8_t)(1U << port % 8);
    }
    closedir(descriptors);
}

static void add_candidate(struct mqtt_socket *socket, int fd, unsigned port)
{
    forks_block();
    if (socket->candidate_count < MQTT_CANDIDATES_MAX) {
        socket->candidates[socket->candidate_count].fd = fd;
        socket->candidates[socket->candidate_count].port = port;
        socket->candidate_count++;
    }
    forks_unblock();
}

// Returns how many bytes this process has read from the connection `fd`.
static int64_t count_read_bytes(int fd)
{
    struct tcp_info info = {0};
    socklen_t len = sizeof info;
    getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &len);
    return (int64_t)info.tcpi_bytes_received - mqtt_socket_count_unread(fd);
}

// Connections that begin together run the same handshake. Paho reports each as soon as it has read
// the CONNACK, so the caller's has read the most of those that are not identified yet. A program,
// however, may have sockets of its own, so there all rank the same.
static int64_t rank_candidate(int fd)
{
    return host_is_agent() ? count_read_bytes(fd) : 0;
}

void mqtt_socket_configure(struct mqtt_socket *socket, const struct mqtt_address *peers,
                           size_t count)
{
    DIR *descriptors = open_descriptors();
    if (descriptors == NULL) {
        return;
    }

    int64_t best_rank = INT64_MIN;
    unsigned port;
    int fd;
    while ((fd = next_socket(descriptors, &port)) >= 0) {
        bool is_old = (socket->old_ports[port / 8] & 1U << port % 8) != 0;
        if (is_old || !is_connected_to(fd, peers, count) || has_linger(fd)) {
            continue;
        }
        fcntl(fd, F_SETFD, FD_CLOEXEC);
        mqtt_socket_disable_delay(fd);
        add_candidate(socket, fd, port);

        const int64_t rank = rank_candidate(fd);
        if (rank == best_rank) {
            socket->fd = -1;
        } else if (rank > best_rank) {
            socket->fd = fd;
            best_rank = rank;
        }
    }
    closedir(descriptors);
}

static bool read_local_address(int fd, struct mqtt_address *address)
{
    *address = (struct mqtt_address){.len = sizeof address->socket};
    return getsockname(fd, (struct sockaddr *)&address->socket, &address->len) == 0;
}

// Compares whole addresses, because another user could bind the same port on 127.0.0.2.
static bool are_ends_of_one_connection(int one, int other)
{
    struct mqtt_address of_one, of_other;
    if (!read_local_address(one, &of_one) || !read_local_address(other, &of_other)) {
        return false;
    }
    return is_connected_to(one, &of_other, 1) && is_connected_to(other, &of_one, 1);
}

enum mqtt_peer mqtt_socket_identify_peer(int fd)
{
    DIR *descriptors = open_descriptors();
    if (descriptors == NULL) {
        // A lack of descriptors or memory must not let a stranger in.
        return errno == ENOENT || errno == EACCES ? MQTT_PEER_UNKNOWN : MQTT_PEER_OTHER;
    }

    enum mqtt_peer peer = MQTT_PEER_OTHER;
    unsigned port;
    int other;
    while (peer == MQTT_PEER_OTHER && (other = next_socket(descriptors, &port)) >= 0) {
        if (are_ends_of_one_connection(fd, other)) {
            peer = MQTT_PEER_OWN;
        }
    }
    closedir(descriptors);
    return peer;
}

static void set_abort(int fd, bool aborts)
{
    const struct linger linger = {.l_onoff = aborts, .l_linger = 0};
    setsockopt(fd, SOL_SOCKET, SO_LINGER, &linger, sizeof linger);
}

void mqtt_socket_abort_on_close(struct mqtt_socket *socket, int fd)
{
    if (fd >= 0) {
        set_abort(fd, true);
        socket->abort_fd = fd;
        socket->abort_port = local_port(fd);
    }
}

static bool is_stalled(int fd)
{
    struct tcp_info info;
    socklen_t len = sizeof info;
    return getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &len) == 0 &&
           (info.tcpi_retransmits > 0 || info.tcpi_probes > 0);
}

void mqtt_socket_prepare_close(struct mqtt_socket *socket)
{
    unsigned port = atomic_exchange(&socket->abort_port, 0);
    if (port != 0 && port == local_port(socket->abort_fd) && !is_stalled(socket->abort_fd)) {
        set_abort(socket->abort_fd, false);
    }
}

void mqtt_socket_close_inherited(struct mqtt_socket *socket)
{
    unsigned port = atomic_exchange(&socket->abort_port, 0);
    if (port != 0 && port == local_port(socket->abort_fd)) {
        close(socket->abort_fd);
    }

    // Links that connect to one broker at the same time cannot tell their sockets apart.
    for (int i = 0; socket->fd < 0 && i < socket->candidate_count; i++) {
        if (socket->candidates[i].port == local_port(socket->candidates[i].fd)) {
            close(socket->candidates[i].fd);
        }
    }
    socket->candidate_count = 0;
}

bool mqtt_socket_count_bytes(int fd, struct mqtt_traffic *traffic)
{
    enum { IPV4_BYTES = 52, IPV6_BYTES = 72 }; // with TCP timestamps, as Linux sends them
    struct tcp_info info = {0};
    int family = AF_INET;
    socklen_t len = sizeof info, family_len = sizeof family;
    if (getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &len) != 0) {
        return false;
    }
    getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &family, &family_len);
    uint64_t header = family == AF_INET6 ? IPV6_BYTES : IPV4_BYTES;
    traffic->sent = info.tcpi_bytes_sent + header * info.tcpi_segs_out;
    traffic->received = info.tcpi_bytes_received + header * info.tcpi_segs_in;
    return true;
}

void mqtt_meter_follow(struct mqtt_meter *meter, int fd, unsigned port)
{
    mqtt_meter_add(meter, meter->last);
    meter->last = (struct mqtt_traffic){0};
    meter->fd = fd;
    meter->port = port;
}

void mqtt_meter_add(struct mqtt_meter *meter, struct mqtt_traffic traffic)
{
    meter->others.sent += traffic.sent;
    meter->others.received += traffic.received;
}

static void update_meter(struct mqtt_meter *meter)
{
    struct mqtt_traffic now;
    // Paho may have closed the descriptor, which then may belong to another connection.
    if (!mqtt_socket_count_bytes(meter->fd, &now) || local_port(meter->fd) != meter->port) {
        meter->port = 0;
        return;
    }
    // That connection may even have the same port.
    if (now.sent < meter->last.sent || now.received < meter->last.received) {
        meter->port = 0;
        return;
    }
    meter->last = now;
}

struct mqtt_traffic mqtt_meter_read(struct mqtt_meter *meter)
{
    if (meter->port != 0) {
        update_meter(meter);
    }
    return (struct mqtt_traffic){.sent = meter->others.sent + meter->last.sent,
                                 .received = meter->others.received + meter->last.received};
}

int mqtt_socket_count_unread(int fd)
{
    int bytes = 0;
    return ioctl(fd, FIONREAD, &bytes) == 0 ? bytes : 0;
}

void mqtt_socket_acknowledge(int fd)
{
    if (fd >= 0) {
        // TCP_QUICKACK is not permanent, so it must be set again each time.
        enable(fd, TCP_QUICKACK);
    }
}
