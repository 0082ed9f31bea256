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
enum { IDLE_S = 5, IDLE_AGAIN_S = 1, IDLE_TIMES = 3 };

enum { READS_A_ROUND = 8 }; // limits reads per loop iteration, for fairness

// --- Closing -------------------------------------------------------------------------------------

static void on_closed(uv_handle_t *handle)
{
    struct conn *c = handle->data;
    struct conn_host *host = c->host;
    buffer_free(&c->begun);
    buffer_free(&c->frames.begun);
    buffer_free(&c->plain);
    buffer_free(&c->sealed);
    sodium_memzero(&c->channel, sizeof c->channel);
    free(c);
    host->on_freed(host);
}

void conn_end(struct conn *c, enum wire_drop drop, const char *why)
{
    if (c->state == CONN_ENDED) {
        return;
    }
    c->state = CONN_ENDED;
    uv_close((uv_handle_t *)&c->poll, on_closed);
    close(c->fd);
    c->host->on_ended(c, drop, why);
}

static void break_off(struct conn *c)
{
    conn_end(c, WIRE_DROP_BROKEN, "");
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

size_t conn_waiting(const struct conn *c)
{
    return buffer_len(&c->plain) + buffer_len(&c->sealed);
}

bool conn_send(struct conn *c, uint8_t type, const uv_buf_t *parts, size_t count)
{
    size_t len = 0;
    for (size_t i = 0; i < count; i++) {
        len += parts[i].len;
    }
    return len <= WIRE_FRAME_MAX && conn_waiting(c) + len <= WIRE_QUEUE_MAX &&
           frames_write(&c->plain, type, parts, count, len);
}

static bool seal(struct conn *c, size_t len)
{
    uint8_t *record = buffer_extend(&c->sealed, len + RECORD_EXTRA);
    if (record == NULL) {
        conn_end(c, WIRE_DROPS, "no memory");
        return false;
    }
    channel_seal(&c->channel, len > 0 ? buffer_front(&c->plain) : NULL, len, record);
    buffer_take(&c->plain, len);
    return true;
}

// Writes encrypted bytes to the socket. Returns whether the kernel accepted all of them.
static bool push(struct conn *c)
{
    size_t len = buffer_len(&c->sealed);
    if (len == 0) {
        return true;
    }
    ssize_t sent = send(c->fd, buffer_front(&c->sealed), len, MSG_NOSIGNAL | MSG_DONTWAIT);
    // After a reset, on_events() reads the remaining input and then closes the connection.
    bool is_reset = sent < 0 && (errno == ECONNRESET || errno == EPIPE);
    if (sent < 0 && errno != EAGAIN && errno != EINTR && !is_reset) {
        conn_end(c, WIRE_DROPS, strerror(errno));
        return false;
    }
    buffer_take(&c->sealed, sent > 0 ? (size_t)sent : 0);
    return buffer_len(&c->sealed) == 0;
}

void conn_flush(struct conn *c)
{
    while (c->state != CONN_ENDED && push(c) && buffer_len(&c->plain) > 0) {
        size_t len = buffer_len(&c->plain), most = RECORD_MAX - RECORD_EXTRA;
        if (!seal(c, len < most ? len : most)) {
            return;
        }
    }
    buffer_settle(&c->plain);
    buffer_settle(&c->sealed);
    if (c->state != CONN_ENDED) {
        watch(c, UV_READABLE | (buffer_len(&c->sealed) > 0 ? UV_WRITABLE : 0));
    }
}

// Detects a dead host with TCP_INFO. TCP_USER_TIMEOUT is unsuitable, because it would also close
// the connection to a process that merely does not read.
static void look_for_host(struct conn *c)
{
    struct tcp_info info = {0}; // stays zero for a Unix socket
    socklen_t size = sizeof info;
    uint32_t silent_ms = 0, patience_ms = c->host->patience_ms;
    getsockopt(c->fd, IPPROTO_TCP, TCP_INFO, &info, &size);
    if (info.tcpi_unacked > 0) {
        silent_ms = info.tcpi_last_ack_recv;
    }
    if (silent_ms >= patience_ms) {
        conn_end(c, WIRE_DROPS, "its host confirms nothing");
    } else if (info.tcpi_unacked > 0 || conn_waiting(c) > 0) {
        c->deadline_ms = conn_now_ms() + patience_ms - silent_ms;
    } else {
        c->deadline_ms = CONN_NEVER; // the next send sets a new deadline
    }
}

void conn_look(struct conn *c)
{
    if (c->state == CONN_STANDS) {
        look_for_host(c);
    } else {
        conn_end(c, c->has_dialled ? WIRE_DROPS : WIRE_DROP_SLOW, "no answer");
    }
}

// --- Handshake -----------------------------------------------------------------------------------

static bool greet(struct conn *c)
{
    channel_greet(&c->channel, &c->host->own, c->host->key);
    return buffer_add(&c->sealed, c->channel.hello, HELLO_BYTES);
}

// Starts the outgoing stream with an empty record, which proves knowledge of the key.
static bool prove(struct conn *c, const uint8_t *hello)
{
    uint8_t header[HEADER_BYTES];
    return channel_meet(&c->channel, hello, c->has_dialled, c->host->key, header) &&
           buffer_add(&c->sealed, header, sizeof header) && seal(c, 0);
}

// A rejected peer also receives a hello, so that both ends can report the cause.
static void take_hello(struct conn *c, const uint8_t *hello)
{
    enum wire_drop drop = channel_read_hello(hello, c->host->key, &c->who);
    if (drop == WIRE_DROPS && c->who.id == c->host->own.id) {
        drop = WIRE_DROP_BROKEN; // a reflected hello, or a peer with a copy of this store
    }
    bool is_wanted = c->wanted == 0 || c->wanted == c->who.id;
    if ((!c->has_dialled && !greet(c)) || (drop == WIRE_DROPS && is_wanted && !prove(c, hello))) {
        break_off(c);
        return;
    }
    conn_flush(c);
    if (drop != WIRE_DROPS || !is_wanted) {
        conn_end(c, drop, "another member is there");
    } else if (c->state != CONN_ENDED) {
        c->state = CONN_HEARS;
    }
}

// --- Reading -------------------------------------------------------------------------------------

static size_t size_of_piece(void *context, const uint8_t *bytes, size_t len)
{
    const struct conn *c = context;
    switch (c->state) {
    case CONN_GREETS:
        return channel_is_hello(bytes, len) ? HELLO_BYTES : 0;
    case CONN_HEARS:
        return HEADER_BYTES;
    case CONN_PROVES:
    case CONN_STANDS:
        return channel_record_size(bytes, len);
    case CONN_DIALS:
    case CONN_ENDED:
        break;
    }
    return 0;
}

static void take_record(struct conn *c, const uint8_t *record, size_t len)
{
    if (!channel_open(&c->channel, record, len, c->host->opened)) {
        break_off(c);
        return;
    }
    if (c->state == CONN_PROVES) {
        c->state = CONN_STANDS;
        c->deadline_ms = CONN_NEVER;
        c->host->on_proven(c);
    }
    if (c->state == CONN_STANDS && !frames_read(&c->frames, c->host->opened, len - RECORD_EXTRA)) {
        break_off(c);
    }
}

static bool take_piece(void *context, const uint8_t *piece, size_t len)
{
    struct conn *c = context;
    if (c->state == CONN_GREETS) {
        take_hello(c, piece);
    } else if (c->state == CONN_HEARS) {
        channel_begin(&c->channel, piece);
        c->state = CONN_PROVES;
    } else {
        take_record(c, piece, len);
    }
    return c->state != CONN_ENDED;
}

static bool take_frame(void *context, uint8_t type, const uint8_t *body, size_t len)
{
    struct conn *c = context;
    return c->host->on_frame(c, type, body, len) && c->state == CONN_STANDS;
}

// Reads once. Returns whether more data may be available.
static bool receive(struct conn *c)
{
    static const struct pieces kind = {.size = size_of_piece, .take = take_piece};
    uint8_t *bytes = c->host->read;
    ssize_t len = recv(c->fd, bytes, sizeof c->host->read, MSG_DONTWAIT);
    if (len < 0 && (errno == EAGAIN || errno == EINTR)) {
        return false;
    }
    if (len <= 0) {
        conn_end(c, WIRE_DROPS, len == 0 ? "closed by the other end" : strerror(errno));
        return false;
    }
    if (!pieces_read(&kind, c, &c->begun, bytes, (size_t)len)) {
        break_off(c);
    }
    buffer_settle(&c->begun);
    buffer_settle(&c->frames.begun);
    return c->state != CONN_ENDED && (size_t)len == sizeof c->host->read;
}

// --- Socket events and setup ---------------------------------------------------------------------

static int error_of(const struct conn *c)
{
    int error = 0;
    socklen_t size = sizeof error;
    getsockopt(c->fd, SOL_SOCKET, SO_ERROR, &error, &size);
    return error;
}

static void greet_first(struct conn *c)
{
    c->state = CONN_GREETS;
    c->deadline_ms = conn_now_ms() + c->host->patience_ms;
    if (greet(c)) {
        conn_flush(c);
    } else {
        conn_end(c, WIRE_DROPS, "no memory");
    }
}

static void on_events(uv_poll_t *poll, int status, int events)
{
    struct conn *c = poll->data;
    int error = status < 0 || c->state == CONN_DIALS ? error_of(c) : 0;
    if (status < 0 || error != 0) {
        // A stopping leader's last frame names its successor, and a reset may follow it.
        while (c->state == CONN_STANDS && receive(c)) {
        }
        conn_end(c, WIRE_DROPS, strerror(error));
    } else if (c->state == CONN_DIALS) {
        greet_first(c);
    } else if ((events & UV_READABLE) != 0) {
        for (int i = 0; i < READS_A_ROUND && receive(c); i++) {
        }
    }
    if ((events & UV_WRITABLE) != 0 && c->state != CONN_ENDED) {
        conn_flush(c);
    }
}

// Disables Nagle's algorithm and enables keepalive. The calls fail harmlessly on a Unix socket.
static void tune(int fd)
{
    const int on = 1, idle = IDLE_S, again = IDLE_AGAIN_S, times = IDLE_TIMES;
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
    setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle, sizeof idle);
    setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &again, sizeof again);
    setsockopt(fd, IPPROTO_TCP, TCP_KEEPCNT, &times, sizeof times);
}

static struct conn *new_conn(struct conn_host *host, int fd, const struct place *place)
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
    place_print(place, c->place);
    c->host = host;
    c->fd = fd;
    c->poll.data = c;
    c->frames.on_frame = take_frame;
    c->frames.context = c;
    return c;
}

struct conn *conn_accept(struct conn_host *host, int fd, const struct place *place,
                         uint32_t limit_ms)
{
    struct conn *c = new_conn(host, fd, place);
    if (c != NULL) {
        c->state = CONN_GREETS;
        c->deadline_ms = conn_now_ms() + limit_ms;
        watch(c, UV_READABLE);
    }
    return c;
}

struct conn *conn_dial(struct conn_host *host, const struct place *place, uint64_t wanted)
{
    int fd = socket(place->address.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0) {
        return NULL;
    }
    if (connect(fd, (const struct sockaddr *)&place->address, place->len) != 0 &&
        errno != EINPROGRESS) {
        int error = errno;
        close(fd);
        errno = error;
        return NULL;
    }
    struct conn *c = new_conn(host, fd, place);
    if (c != NULL) {
        c->state = CONN_DIALS;
        c->has_dialled = true;
        c->wanted = wanted;
        // A short connect timeout makes sure that a host that comes back is retried soon.
        c->deadline_ms = conn_now_ms() + host->patience_ms / 2;
        watch(c, UV_WRITABLE);
    }
    return c;
}
