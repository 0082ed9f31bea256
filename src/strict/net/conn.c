// SPDX-License-Identifier: MIT
// The socket I/O and handshake state machine of one connection.
#include "conn.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

// TCP keepalive: three probes, one second apart, after 5 s of silence.
enum { IDLE_S = 5, PROBE_INTERVAL_S = 1, PROBE_COUNT = 3 };

enum { READS_MAX = 8 }; // limits reads per loop iteration, for fairness

// --- Closing -------------------------------------------------------------------------------------

static void on_closed(uv_handle_t *handle)
{
    struct conn *c = handle->data;
    struct conn_host *host = c->host;
    buffer_free(&c->partial);
    buffer_free(&c->frames.partial);
    buffer_free(&c->plain);
    buffer_free(&c->encrypted);
    sodium_memzero(&c->channel, sizeof c->channel);
    free(c);
    host->on_freed(host);
}

void conn_close(struct conn *c, enum mesh_drop drop, const char *errmsg)
{
    if (c->state == CONN_CLOSED) {
        return;
    }
    c->state = CONN_CLOSED;
    uv_close((uv_handle_t *)&c->poll, on_closed);
    close(c->fd);
    c->host->on_ended(c, drop, errmsg);
}

static void close_broken(struct conn *c)
{
    conn_close(c, MESH_DROP_BROKEN, "");
}

static void on_events(uv_poll_t *poll, int status, int events);

static void watch(struct conn *c, int events)
{
    if (events != c->events) {
        c->events = events;
        uv_poll_start(&c->poll, events, on_events);
    }
}

// --- Sending -------------------------------------------------------------------------------------

size_t conn_queued_bytes(const struct conn *c)
{
    return buffer_len(&c->plain) + buffer_len(&c->encrypted);
}

bool conn_send(struct conn *c, uint8_t type, const uv_buf_t *parts, size_t count)
{
    size_t len = 0;
    for (size_t i = 0; i < count; i++) {
        len += parts[i].len;
    }
    return len <= MESH_FRAME_MAX && conn_queued_bytes(c) + len <= MESH_QUEUE_MAX &&
           framing_write(&c->plain, type, parts, count, len);
}

static bool encrypt_record(struct conn *c, size_t len)
{
    uint8_t *record = buffer_extend(&c->encrypted, len + RECORD_OVERHEAD);
    if (record == NULL) {
        conn_close(c, MESH_DROPS, "out of memory");
        return false;
    }
    secure_channel_encrypt(&c->channel, len > 0 ? buffer_front(&c->plain) : NULL, len, record);
    buffer_consume(&c->plain, len);
    return true;
}

// Writes encrypted bytes to the socket. Returns whether the kernel accepted all of them.
static bool push(struct conn *c)
{
    size_t len = buffer_len(&c->encrypted);
    if (len == 0) {
        return true;
    }
    ssize_t sent = send(c->fd, buffer_front(&c->encrypted), len, MSG_NOSIGNAL | MSG_DONTWAIT);
    // A TCP reset does not close the connection here: on_events() first reads the remaining input
    // and then closes it.
    bool is_reset = sent < 0 && (errno == ECONNRESET || errno == EPIPE);
    if (sent < 0 && errno != EAGAIN && errno != EINTR && !is_reset) {
        conn_close(c, MESH_DROPS, strerror(errno));
        return false;
    }
    buffer_consume(&c->encrypted, sent > 0 ? (size_t)sent : 0);
    return buffer_len(&c->encrypted) == 0;
}

void conn_flush(struct conn *c)
{
    while (c->state != CONN_CLOSED && push(c) && buffer_len(&c->plain) > 0) {
        size_t len = buffer_len(&c->plain), max = RECORD_MAX - RECORD_OVERHEAD;
        if (!encrypt_record(c, len < max ? len : max)) {
            return;
        }
    }
    buffer_trim(&c->plain);
    buffer_trim(&c->encrypted);
    if (c->state != CONN_CLOSED) {
        watch(c, UV_READABLE | (buffer_len(&c->encrypted) > 0 ? UV_WRITABLE : 0));
    }
}

void conn_probe(struct conn *c)
{
    if (c->deadline_ms == CONN_NEVER) {
        c->deadline_ms = conn_now_ms() + c->host->ack_timeout_ms;
    }
    if (encrypt_record(c, 0)) {
        conn_flush(c);
    }
}

// Closes the connection if TCP_INFO shows that the peer's host has stopped acknowledging data.
// TCP_USER_TIMEOUT is not used, because it would also close the connection to a live process that
// is not reading.
static void check_host(struct conn *c)
{
    struct tcp_info info = {0}; // stays zero for a Unix socket
    socklen_t size = sizeof info;
    uint32_t silent_ms = 0, ack_timeout_ms = c->host->ack_timeout_ms;
    getsockopt(c->fd, IPPROTO_TCP, TCP_INFO, &info, &size);
    // The peer's host counts as silent if TCP is waiting for it to acknowledge data or probes.
    // Probes matter when the route or the source address is gone: the kernel then sends no data at
    // all.
    if (info.tcpi_unacked > 0 || info.tcpi_probes > 1) {
        silent_ms = info.tcpi_last_ack_recv;
    }
    if (silent_ms >= ack_timeout_ms) {
        conn_close(c, MESH_DROPS, "the peer's host does not acknowledge data");
    } else if (info.tcpi_unacked > 0 || conn_queued_bytes(c) > 0) {
        c->deadline_ms = conn_now_ms() + ack_timeout_ms - silent_ms;
    } else {
        c->deadline_ms = CONN_NEVER; // nothing awaits an ACK, so stop checking until the next send
    }
}

void conn_on_deadline(struct conn *c)
{
    if (c->state == CONN_ESTABLISHED) {
        check_host(c);
    } else {
        conn_close(c, c->is_initiator ? MESH_DROPS : MESH_DROP_SLOW, "timed out");
    }
}

// --- Handshake -----------------------------------------------------------------------------------

static bool queue_hello(struct conn *c)
{
    secure_channel_write_hello(&c->channel, &c->host->local, c->host->key);
    return buffer_add(&c->encrypted, c->channel.hello, HANDSHAKE_HELLO_BYTES);
}

// Derives the encryption keys and queues the stream header and an empty encrypted record. That
// record proves to the peer that this member has the group key.
static bool authenticate(struct conn *c, const uint8_t *hello)
{
    uint8_t header[STREAM_HEADER_BYTES];
    return secure_channel_derive_keys(&c->channel, hello, c->is_initiator, c->host->key, header) &&
           buffer_add(&c->encrypted, header, sizeof header) && encrypt_record(c, 0);
}

// Handles the peer's handshake message (hello). This member sends its own hello even to a peer that
// it rejects, so that both ends can log why the handshake failed.
static void receive_hello(struct conn *c, const uint8_t *hello)
{
    enum mesh_drop drop = secure_channel_read_hello(hello, c->host->key, &c->remote);
    if (drop == MESH_DROPS && c->remote.id == c->host->local.id &&
        c->remote.incarnation == c->host->local.incarnation) {
        drop = MESH_DROP_BROKEN; // the peer has echoed this member's own hello
    }
    bool is_wanted = c->wanted == 0 || c->wanted == c->remote.id;
    if ((!c->is_initiator && !queue_hello(c)) ||
        (drop == MESH_DROPS && is_wanted && !authenticate(c, hello))) {
        close_broken(c);
        return;
    }
    conn_flush(c);
    if (drop != MESH_DROPS || !is_wanted) {
        conn_close(c, drop, "a different member listens at this endpoint");
    } else if (c->state != CONN_CLOSED) {
        c->state = CONN_AWAIT_HEADER;
    }
}

// --- Reading -------------------------------------------------------------------------------------

static size_t size_of_piece(void *context, const uint8_t *bytes, size_t len)
{
    const struct conn *c = context;
    switch (c->state) {
    case CONN_AWAIT_HELLO:
        return secure_channel_is_hello(bytes, len) ? HANDSHAKE_HELLO_BYTES : 0;
    case CONN_AWAIT_HEADER:
        return STREAM_HEADER_BYTES;
    case CONN_AWAIT_AUTH:
    case CONN_ESTABLISHED:
        return secure_channel_record_size(bytes, len);
    case CONN_CONNECTING:
    case CONN_CLOSED:
        break;
    }
    return 0;
}

static void receive_record(struct conn *c, const uint8_t *record, size_t len)
{
    if (!secure_channel_decrypt(&c->channel, record, len, c->host->decrypted)) {
        close_broken(c);
        return;
    }
    c->received_ms = conn_now_ms();
    if (c->state == CONN_AWAIT_AUTH) {
        c->state = CONN_ESTABLISHED;
        c->established_ms = c->received_ms;
        c->deadline_ms = CONN_NEVER;
        c->host->on_authenticated(c);
    }
    if (c->state == CONN_ESTABLISHED &&
        !framing_read(&c->frames, c->host->decrypted, len - RECORD_OVERHEAD)) {
        close_broken(c);
    }
}

static bool receive_piece(void *context, const uint8_t *piece, size_t len)
{
    struct conn *c = context;
    if (c->state == CONN_AWAIT_HELLO) {
        receive_hello(c, piece);
    } else if (c->state == CONN_AWAIT_HEADER) {
        secure_channel_read_header(&c->channel, piece);
        c->state = CONN_AWAIT_AUTH;
    } else {
        receive_record(c, piece, len);
    }
    return c->state != CONN_CLOSED;
}

static bool receive_frame(void *context, uint8_t type, const uint8_t *body, size_t len)
{
    struct conn *c = context;
    return c->host->on_frame(c, type, body, len) && c->state == CONN_ESTABLISHED;
}

// Reads from the socket once. Returns whether more data may be available.
static bool receive(struct conn *c)
{
    static const struct framing_splitter splitter = {.size = size_of_piece,
                                                     .deliver = receive_piece};
    uint8_t *bytes = c->host->read;
    ssize_t len = recv(c->fd, bytes, sizeof c->host->read, MSG_DONTWAIT);
    if (len < 0 && (errno == EAGAIN || errno == EINTR)) {
        return false;
    }
    if (len <= 0) {
        conn_close(c, MESH_DROPS, len == 0 ? "closed by the peer" : strerror(errno));
        return false;
    }
    if (!framing_split(&splitter, c, &c->partial, bytes, (size_t)len)) {
        close_broken(c);
    }
    buffer_trim(&c->partial);
    buffer_trim(&c->frames.partial);
    return c->state != CONN_CLOSED && (size_t)len == sizeof c->host->read;
}

// --- Socket events and setup ---------------------------------------------------------------------

static int error_of(const struct conn *c)
{
    int error = 0;
    socklen_t size = sizeof error;
    getsockopt(c->fd, SOL_SOCKET, SO_ERROR, &error, &size);
    return error;
}

static void start_handshake(struct conn *c)
{
    c->state = CONN_AWAIT_HELLO;
    c->deadline_ms = conn_now_ms() + c->host->ack_timeout_ms;
    if (queue_hello(c)) {
        conn_flush(c);
    } else {
        conn_close(c, MESH_DROPS, "out of memory");
    }
}

static void on_events(uv_poll_t *poll, int status, int events)
{
    struct conn *c = poll->data;
    int error = status < 0 || c->state == CONN_CONNECTING ? error_of(c) : 0;
    if (status < 0 || error != 0) {
        // Read the remaining input before closing. A leader that shuts down hands over leadership
        // in its last frame, and a TCP reset may arrive right after that frame.
        while (c->state == CONN_ESTABLISHED && receive(c)) {
        }
        conn_close(c, MESH_DROPS, strerror(error));
    } else if (c->state == CONN_CONNECTING) {
        start_handshake(c);
    } else if ((events & UV_READABLE) != 0) {
        for (int i = 0; i < READS_MAX && receive(c); i++) {
        }
    }
    if ((events & UV_WRITABLE) != 0 && c->state != CONN_CLOSED) {
        conn_flush(c);
    }
}

// Disables Nagle's algorithm and enables keepalive. The calls fail harmlessly on a Unix socket.
static void tune(int fd)
{
    const int on = 1, idle = IDLE_S, interval = PROBE_INTERVAL_S, count = PROBE_COUNT;
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
    setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle, sizeof idle);
    setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &interval, sizeof interval);
    setsockopt(fd, IPPROTO_TCP, TCP_KEEPCNT, &count, sizeof count);
}

static struct conn *new_conn(struct conn_host *host, int fd, const struct endpoint *endpoint)
{
    struct conn *c = calloc(1, sizeof *c);
    int error = c == NULL ? UV_ENOMEM : uv_poll_init(host->loop, &c->poll, fd);
    if (error != 0) {
        free(c);
        close(fd);
        errno = -error;
        return NULL;
    }
    tune(fd);
    endpoint_format(endpoint, c->endpoint);
    c->host = host;
    c->fd = fd;
    c->poll.data = c;
    c->frames.on_frame = receive_frame;
    c->frames.context = c;
    return c;
}

struct conn *conn_accept(struct conn_host *host, int fd, const struct endpoint *endpoint,
                         uint32_t limit_ms)
{
    struct conn *c = new_conn(host, fd, endpoint);
    if (c != NULL) {
        c->state = CONN_AWAIT_HELLO;
        c->deadline_ms = conn_now_ms() + limit_ms;
        watch(c, UV_READABLE);
    }
    return c;
}

struct conn *conn_dial(struct conn_host *host, const struct endpoint *endpoint, uint64_t wanted)
{
    int fd = socket(endpoint->address.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0) {
        return NULL;
    }
    if (connect(fd, &endpoint->any, endpoint->len) != 0 && errno != EINPROGRESS) {
        int error = errno;
        close(fd);
        errno = error;
        return NULL;
    }
    struct conn *c = new_conn(host, fd, endpoint);
    if (c != NULL) {
        c->state = CONN_CONNECTING;
        c->is_initiator = true;
        c->wanted = wanted;
        // Use a short connect timeout, so that attempts are frequent and a host that comes back is
        // reached soon.
        c->deadline_ms = conn_now_ms() + host->ack_timeout_ms / 2;
        watch(c, UV_WRITABLE);
    }
    return c;
}
