// SPDX-License-Identifier: MIT
// One connection between two members: the handshake, then encrypted frames.
#ifndef STRICT_CONN_H
#define STRICT_CONN_H

#include "framing.h"
#include "secure_channel.h"
#include "strict_place.h"

#include <sys/queue.h>

struct conn;

enum conn_state {
    CONN_DIALS,  // waiting for connect() to complete
    CONN_GREETS, // waiting for the peer's hello
    CONN_HEARS,  // waiting for the peer's stream header
    CONN_PROVES, // waiting for the first record, which proves that the peer has the key
    CONN_STANDS, // established; carries frames
    CONN_ENDED,
};

// State and callbacks that all of a member's connections share. Callbacks run from the loop;
// on_ended is also called from within conn_end().
struct conn_host {
    uv_loop_t *loop;
    struct identity own;
    uint8_t key[WIRE_KEY_BYTES];
    uint32_t patience_ms;
    void (*on_proven)(struct conn *conn); // conn->who is now authenticated
    bool (*on_frame)(struct conn *conn, uint8_t type, const uint8_t *body, size_t len);
    // `drop` is the reason why this end rejected the peer. If it is WIRE_DROPS, `why` has the
    // cause.
    void (*on_ended)(struct conn *conn, enum wire_drop drop, const char *why);
    void (*on_freed)(struct conn_host *host);
    uint8_t read[RECORD_MAX], opened[RECORD_MAX]; // scratch buffers for the current read
};

struct conn {
    LIST_ENTRY(conn) link;
    LIST_ENTRY(conn) unsent; // entry in the list of connections with unflushed data
    bool is_unsent;          // the connection is in that list
    struct conn_host *host;
    enum conn_state state;
    bool has_dialled;
    uint64_t wanted;      // the id of the dialled member; 0: any
    uint64_t deadline_ms; // when to call conn_look()
    struct identity who;
    char place[PLACE_MAX]; // the peer's endpoint
    int fd, events;
    uv_poll_t poll;
    struct channel channel;
    struct buffer begun;         // a partially received record
    struct frames frames;        // splits the decrypted bytes into frames
    struct buffer plain, sealed; // outgoing frames, before and after encryption
};

#define CONN_NEVER UINT64_MAX // no deadline is set

// The clock for deadlines. The loop's cached time may be stale in a call from outside the loop.
static inline uint64_t conn_now_ms(void)
{
    return uv_hrtime() / 1000000;
}

// These functions create a connection, which the caller adds to its list. On failure they return
// NULL and set errno.
struct conn *conn_dial(struct conn_host *host, const struct place *place, uint64_t wanted);
struct conn *conn_accept(struct conn_host *host, int fd, const struct place *place,
                         uint32_t limit_ms); // takes ownership of `fd`

bool conn_send(struct conn *conn, uint8_t type, const uv_buf_t *parts, size_t count);
void conn_flush(struct conn *conn); // encrypts and writes as much as the kernel accepts
size_t conn_waiting(const struct conn *conn);

// Handles an expired deadline. Closes the connection if the handshake is incomplete, or if the
// peer's host has acknowledged no data for `patience_ms`. A peer process that merely does not read
// keeps its connection, because its host still acknowledges.
void conn_look(struct conn *conn);

// Closes a connection; idempotent. The struct stays valid until the next loop iteration.
void conn_end(struct conn *conn, enum wire_drop drop, const char *why);

#endif
