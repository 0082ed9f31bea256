// SPDX-License-Identifier: MIT
// One connection between two members: the handshake, then encrypted frames.
#ifndef STRICT_NET_CONN_H
#define STRICT_NET_CONN_H

#include "base/os/endpoint.h"
#include "base/util/time_units.h"
#include "framing.h"
#include "secure_channel.h"

#include <sys/queue.h>

struct conn;

enum conn_state {
    CONN_CONNECTING,   // waiting for connect() to complete
    CONN_AWAIT_HELLO,  // waiting for the peer's first handshake message
    CONN_AWAIT_HEADER, // waiting for the header that starts the peer's encrypted stream
    CONN_AWAIT_AUTH,   // waiting for the first record, which proves that the peer has the key
    CONN_ESTABLISHED,  // established; carries frames
    CONN_CLOSED,
};

// State and callbacks that all of a member's connections share. Callbacks run from the loop;
// on_ended is also called from within conn_close().
struct conn_host {
    uv_loop_t *loop;
    struct identity local;
    uint8_t key[MESH_KEY_BYTES];
    uint32_t ack_timeout_ms;
    void (*on_authenticated)(struct conn *conn); // conn->remote is now authenticated
    bool (*on_frame)(struct conn *conn, uint8_t type, const uint8_t *body, size_t len);
    // Called when the connection has ended. If this end rejected the peer, `drop` is the reason.
    // Otherwise `drop` is MESH_DROPS, and `errmsg` describes the cause.
    void (*on_ended)(struct conn *conn, enum mesh_drop drop, const char *errmsg);
    void (*on_freed)(struct conn_host *host);
    uint8_t read[RECORD_MAX], decrypted[RECORD_MAX]; // scratch buffers for the current read
};

struct conn {
    LIST_ENTRY(conn) link;
    LIST_ENTRY(conn) unsent; // entry in the list of connections with unflushed data
    bool is_unsent;          // the connection is in the list of those with unflushed data
    struct conn_host *host;
    enum conn_state state;
    bool is_initiator;
    uint64_t wanted;         // id of the member that was dialled; 0: any member is accepted
    uint64_t deadline_ms;    // when to call conn_on_deadline()
    uint64_t established_ms; // when the handshake completed
    uint64_t received_ms;    // when the last encrypted record arrived
    struct identity remote;
    char endpoint[ENDPOINT_TEXT_MAX]; // the peer's endpoint
    int fd, events;
    uv_poll_t poll;
    struct secure_channel channel;
    struct buffer partial;          // a partially received record
    struct frame_reader frames;     // splits the decrypted bytes into frames
    struct buffer plain, encrypted; // outgoing frames, before and after encryption
};

#define CONN_NEVER UINT64_MAX // no deadline is set

// Returns the current time for deadlines. The event loop's cached time may be stale in a call from
// outside the loop.
static inline uint64_t conn_now_ms(void)
{
    return uv_hrtime() / NS_PER_MS;
}

// These functions create a connection, which the caller adds to its list. On failure they return
// NULL and set errno.
struct conn *conn_dial(struct conn_host *host, const struct endpoint *endpoint, uint64_t wanted);
// Takes ownership of the socket `fd`.
struct conn *conn_accept(struct conn_host *host, int fd, const struct endpoint *endpoint,
                         uint32_t limit_ms);

bool conn_send(struct conn *conn, uint8_t type, const uv_buf_t *parts, size_t count);
void conn_flush(struct conn *conn); // encrypts and writes as much as the kernel accepts
size_t conn_queued_bytes(const struct conn *conn);

// Tests the connection by sending an empty encrypted record. If the peer's process or host is gone,
// the connection ends within `ack_timeout_ms`.
void conn_probe(struct conn *conn);

// Handles an expired deadline. Closes the connection if the handshake is incomplete, or if the
// peer's host has acknowledged no data for `ack_timeout_ms`. A peer process that merely does not
// read keeps its connection, because its host still acknowledges.
void conn_on_deadline(struct conn *conn);

// Closes a connection; idempotent. The struct stays valid until the next loop iteration.
void conn_close(struct conn *conn, enum mesh_drop drop, const char *errmsg);

#endif
