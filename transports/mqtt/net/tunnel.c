// SPDX-License-Identifier: MIT
#include "tunnel.h"

#include "base/os/endpoint.h"
#include "base/os/thread.h"
#include "broker_socket.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

enum {
    BUFFER_BYTES = 16384,
    READS_AT_ONCE = 16, // so that a flood in one direction cannot starve the other
    REQUEST_BYTES_MAX = 1024,
    BACKLOG = 64, // so that other users' connections leave room for Paho's
};

// One direction of the tunnel. The bytes from `sent` to `len` are still to be written.
struct stream {
    int from, to;
    size_t sent, len;
    char bytes[BUFFER_BYTES];
};

struct mqtt_tunnel {
    pthread_t thread;
    int listener, client, broker;
    int stop;         // an eventfd that ends the thread
    bool has_refused; // a connection did not seem to come from this process
    struct mqtt_address address;
    char text[ENDPOINT_TEXT_MAX];
    struct stream up, down;
};

// Returns false if the tunnel is being closed.
static bool wait_readable(const struct mqtt_tunnel *tunnel, int fd)
{
    struct pollfd fds[] = {{.fd = fd, .events = POLLIN}, {.fd = tunnel->stop, .events = POLLIN}};
    poll(fds, 2, -1);
    return fds[1].revents == 0;
}

// Discards the client's CONNECT request; the destination is fixed.
static bool skip_request(const struct mqtt_tunnel *tunnel)
{
    int line_ends = 0;
    for (int i = 0; i < REQUEST_BYTES_MAX && line_ends < 2; i++) {
        char byte;
        if (!wait_readable(tunnel, tunnel->client) || recv(tunnel->client, &byte, 1, 0) != 1) {
            return false;
        }
        line_ends = byte == '\n' ? line_ends + 1 : byte == '\r' ? line_ends : 0;
    }
    return line_ends == 2;
}

// Accepts Paho's connection, and closes those of other processes. The port stays bound until Paho
// is known to have connected, because another user could otherwise listen there and read the login.
static bool accept_own_process(struct mqtt_tunnel *tunnel)
{
    while (wait_readable(tunnel, tunnel->listener)) {
        int fd = accept4(tunnel->listener, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
        if (fd < 0 && (errno == EAGAIN || errno == ECONNABORTED)) {
            continue;
        }
        if (fd < 0) {
            return false;
        }

        enum mqtt_peer peer = mqtt_socket_identify_peer(fd);
        if (peer == MQTT_PEER_OTHER) {
            tunnel->has_refused = true;
            close(fd);
            continue;
        }
        if (peer == MQTT_PEER_OWN) {
            shutdown(tunnel->listener, SHUT_RDWR);
        }
        tunnel->client = fd;
        return true;
    }
    return false;
}

// Responds before the request arrives, because Paho sleeps for 250 ms under its shared lock if the
// response is not ready when it has sent the request.
static bool accept_client(struct mqtt_tunnel *tunnel)
{
    static const char response[] = "HTTP/1.1 200 OK\r\n\r\n";
    return accept_own_process(tunnel) &&
           send(tunnel->client, response, strlen(response), MSG_NOSIGNAL) > 0 &&
           skip_request(tunnel);
}

// Copies bytes until a socket would block. Returns false at the end of the stream or on an error.
static bool forward(struct stream *stream)
{
    for (int i = 0; i < READS_AT_ONCE; i++) {
        if (stream->sent == stream->len) {
            ssize_t len = recv(stream->from, stream->bytes, sizeof stream->bytes, 0);
            if (len <= 0) {
                return len < 0 && errno == EAGAIN;
            }
            stream->sent = 0;
            stream->len = (size_t)len;
            mqtt_socket_acknowledge(stream->from);
        }
        ssize_t sent = send(stream->to, stream->bytes + stream->sent, stream->len - stream->sent,
                            MSG_NOSIGNAL);
        if (sent < 0) {
            return errno == EAGAIN;
        }
        stream->sent += (size_t)sent;
    }
    return true;
}

static struct pollfd awaited_by(const struct stream *stream)
{
    return stream->sent < stream->len ? (struct pollfd){.fd = stream->to, .events = POLLOUT}
                                      : (struct pollfd){.fd = stream->from, .events = POLLIN};
}

static void relay(struct mqtt_tunnel *tunnel)
{
    tunnel->up.from = tunnel->down.to = tunnel->client;
    tunnel->up.to = tunnel->down.from = tunnel->broker;
    mqtt_socket_disable_delay(tunnel->client);
    mqtt_socket_disable_delay(tunnel->broker);
    for (bool is_open = true; is_open;) {
        struct pollfd fds[] = {awaited_by(&tunnel->up),
                               awaited_by(&tunnel->down),
                               {.fd = tunnel->stop, .events = POLLIN}};
        poll(fds, 3, -1);
        is_open = forward(&tunnel->up) && fds[2].revents == 0;
        is_open = forward(&tunnel->down) && is_open;
    }
}

static void *run(void *context)
{
    struct mqtt_tunnel *tunnel = context;
    if (accept_client(tunnel)) {
        relay(tunnel);
    }
    if (tunnel->client >= 0) {
        shutdown(tunnel->client, SHUT_WR); // reports the end of the connection to Paho
    }
    return NULL;
}

static void dispose(struct mqtt_tunnel *tunnel)
{
    const int fds[] = {tunnel->listener, tunnel->client, tunnel->broker, tunnel->stop};
    for (size_t i = 0; i < sizeof fds / sizeof *fds; i++) {
        if (fds[i] >= 0) {
            close(fds[i]);
        }
    }
    free(tunnel);
}

static bool listen_on_loopback(struct mqtt_tunnel *tunnel)
{
    struct endpoint at;
    endpoint_from_ip(&at, "127.0.0.1", 0);
    tunnel->listener = endpoint_listen(&at, BACKLOG);
    if (tunnel->listener < 0) {
        return false;
    }
    tunnel->address = (struct mqtt_address){.socket = at.address, .len = at.len};
    endpoint_format(&at, tunnel->text);
    return true;
}

struct mqtt_tunnel *mqtt_tunnel_open(int broker_fd)
{
    struct mqtt_tunnel *tunnel = calloc(1, sizeof *tunnel);
    if (tunnel == NULL) {
        close(broker_fd);
        return NULL;
    }
    tunnel->broker = broker_fd;
    tunnel->listener = tunnel->client = -1;
    tunnel->stop = eventfd(0, EFD_CLOEXEC);
    if (tunnel->stop < 0 || !listen_on_loopback(tunnel) ||
        !thread_start(&tunnel->thread, run, tunnel)) {
        dispose(tunnel);
        return NULL;
    }
    return tunnel;
}

const struct mqtt_address *mqtt_tunnel_address(const struct mqtt_tunnel *tunnel)
{
    return &tunnel->address;
}

const char *mqtt_tunnel_text(const struct mqtt_tunnel *tunnel)
{
    return tunnel->text;
}

bool mqtt_tunnel_close(struct mqtt_tunnel *tunnel)
{
    if (tunnel == NULL) {
        return false;
    }

    eventfd_write(tunnel->stop, 1);
    pthread_join(tunnel->thread, NULL);
    bool has_refused_all = tunnel->has_refused && tunnel->client < 0;
    dispose(tunnel);
    return has_refused_all;
}
