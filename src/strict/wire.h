// SPDX-License-Identifier: MIT
// Connections between the members of a strict group, one for each pair: frames over TCP or unix
// sockets, sealed by libsodium. All calls are for the loop's thread,
// and may come from callbacks; no callback comes from within a call, but for those of
// wire_set_cluster().
#ifndef STRICT_WIRE_H
#define STRICT_WIRE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

struct wire;

enum {
    WIRE_FRAME_MAX = 1024 * 1024,     // bytes of a frame's body
    WIRE_QUEUE_MAX = 4 * 1024 * 1024, // bytes that may wait for one member
    WIRE_KEY_BYTES = 32,
};

// Why this end has closed a connection. Each is counted, and logged once a minute for each reason.
enum wire_drop {
    WIRE_DROP_KEY,     // the other end has another key, or none where one is wanted
    WIRE_DROP_FOREIGN, // the other end is of another cluster
    WIRE_DROP_VERSION, // the other end speaks another version of this protocol
    WIRE_DROP_BROKEN,  // what came is no greeting, too long, forged, or out of order
    WIRE_DROP_SLOW,    // the other end has not proven its key within 5 s
    WIRE_DROP_MANY,    // the same of 64 newer connections
    WIRE_DROPS,
};

struct wire_config {
    uv_loop_t *loop;
    uint64_t id;        // of this member; not 0
    uint64_t cluster;   // 0: none yet, which meets any
    const uint8_t *key; // WIRE_KEY_BYTES, copied. NULL: none, for loopback and unix sockets alone
    const char *listen; // "ADDRESS:PORT", "[IPV6]:PORT" (port 0: any), "unix:PATH"
    // After how long a connection is made anew if the other host confirms nothing of what was sent.
    // Attempts are at most so far apart. 0: 1,000; at least 300.
    uint32_t patience_ms;
    void *context;
    // A connection to that member stands. Its cluster is 0 if it had none when it connected.
    void (*on_up)(void *context, uint64_t id, uint64_t cluster);
    // The connection has ended; what was sent last may be lost. A newer connection that replaces an
    // older one is told as down and up.
    void (*on_down)(void *context, uint64_t id);
    // A frame has come. `body` is borrowed. Returns false if no member sends such a frame: the
    // connection ends then, and counts as broken.
    bool (*on_frame)(void *context, uint64_t from, uint8_t type, const uint8_t *body, size_t len);
    // A member of another cluster, with the same key, was refused. Comes at each attempt.
    void (*on_foreign)(void *context, uint64_t id, uint64_t cluster);
    // syslog's levels. May not call the wire.
    void (*log)(void *context, int level, const char *text);
};

// Listens. Returns 0, or -1, and `why` says what is wrong and what is allowed.
int wire_new(struct wire **wire, const struct wire_config *config, char *why, size_t why_size);

// Returns where the wire listens, as in the configuration, with the port that was taken.
const char *wire_place(const struct wire *wire);

// Takes over the cluster that this member is of from now on. Connections to members that have not
// named it end, and are made anew, so that both ends know.
void wire_set_cluster(struct wire *wire, uint64_t cluster);

// Tells where a member listens: places as wire_place() returns them. They are dialled in turn until
// a connection stands, and again whenever it is lost. The member with the lower id dials, at once;
// the other one after two seconds (twice `patience_ms`) without a connection. To be called again
// whenever there is news of the member, since attempts then begin anew.
void wire_know(struct wire *wire, uint64_t id, const char *const *places, size_t count);

// Ends the connection to a member, and dials it no more. The member may still dial.
void wire_forget(struct wire *wire, uint64_t id);

bool wire_is_up(const struct wire *wire, uint64_t id);
uint64_t wire_cluster(const struct wire *wire,
                      uint64_t id); // that it has named; 0: none, or not up

// Sends a frame whose body consists of `count` parts, which are copied. Returns false if there is
// no connection, or too much waits. What is sent in one round of the loop leaves in one write.
bool wire_send(struct wire *wire, uint64_t to, uint8_t type, const uv_buf_t *parts, size_t count);
size_t wire_waiting(const struct wire *wire, uint64_t to); // bytes that the kernel has not taken
void wire_flush(struct wire *wire); // writes now what was sent in this round: before wire_free()

uint64_t wire_dropped(const struct wire *wire, enum wire_drop drop);
const char *wire_drop_name(enum wire_drop drop); // one word, for a status

// Closes everything. No callback comes any more but `on_closed`, from the loop, when no handle is
// left.
void wire_free(struct wire *wire, void (*on_closed)(void *context));

// Reads an address to listen at. False: it is invalid or needs a key, and `why` says which.
struct place;
bool wire_read_place(struct place *place, const char *text, bool has_key, char *why,
                     size_t why_size);

#endif
