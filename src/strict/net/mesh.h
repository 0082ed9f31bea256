// SPDX-License-Identifier: MIT
// The connection mesh of a strict group: one connection per pair of members, which carries frames
// over TCP or Unix sockets, encrypted with libsodium. Call all functions in the loop's thread;
// callbacks may call them too. Callbacks never run from within a call, except mesh_set_cluster()
// and mesh_flush().
#ifndef STRICT_NET_MESH_H
#define STRICT_NET_MESH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

struct mesh;

enum {
    MESH_FRAME_MAX = 1024 * 1024,     // the maximum size of a frame body, in bytes
    MESH_QUEUE_MAX = 4 * 1024 * 1024, // the maximum number of queued bytes per member
    MESH_KEY_BYTES = 32,
    MESH_FRAME_DUPLICATE = 255, // the type of the mesh's internal "your id is in use" frame
};

// Why this end has rejected a connection. Each reason is counted, and logged once a minute.
enum mesh_drop {
    MESH_DROP_KEY,     // the peer's key is wrong or missing
    MESH_DROP_FOREIGN, // the peer belongs to another cluster
    MESH_DROP_VERSION, // the peer uses another protocol version
    MESH_DROP_BROKEN,  // the peer sent an invalid handshake, or oversized, forged or reordered data
    MESH_DROP_SLOW,    // the peer did not authenticate within 5 s
    MESH_DROP_MANY,    // closed to make room: 64 newer connections are waiting to authenticate
    MESH_DROP_DUPLICATE, // another process with the peer's id is connected
    MESH_DROPS,
};

struct mesh_config {
    uv_loop_t *loop;
    uint64_t id;      // this member's id; never 0
    uint64_t cluster; // this member's cluster id; 0: none yet, so peers of any cluster are accepted
    // The group key of MESH_KEY_BYTES, which is copied; NULL allows only loopback and Unix sockets.
    const uint8_t *key;
    const char *listen;      // "ADDRESS:PORT", "[IPV6]:PORT" (port 0: any), "unix:PATH"
    uint16_t preferred_port; // the port to try first if `listen` has port 0; 0: none
    // A connection is closed and reopened if the peer's host acknowledges no data for this many
    // milliseconds. Also limits the delay between reconnection attempts. 0 selects the default of
    // 1,000; the minimum is 300.
    uint32_t ack_timeout_ms;
    void *context;
    // A connection is established. `cluster` is 0 if the peer had no cluster when it connected.
    void (*on_up)(void *context, uint64_t id, uint64_t cluster);
    // The connection has ended, and the last frames may be lost. A replaced connection is reported
    // as on_down followed by on_up.
    void (*on_down)(void *context, uint64_t id);
    // Receives a frame. `body` is borrowed. Returning false rejects the frame, which closes the
    // connection as MESH_DROP_BROKEN.
    bool (*on_frame)(void *context, uint64_t from, uint8_t type, const uint8_t *body, size_t len);
    // Called each time a peer is rejected because it has the right key but belongs to another
    // cluster.
    void (*on_foreign)(void *context, uint64_t id, uint64_t cluster);
    // Called when an older process is found to run with this member's id. `witness` is the endpoint
    // of that process, or of the member that reported it. The callback may be NULL.
    void (*on_duplicate)(void *context, const char *witness);
    // Logs a message; `level` is a syslog level. The callback must not call any mesh function.
    void (*log)(void *context, int level, const char *text);
};

// Starts listening. Returns 0, or -1 with a message in `errmsg`.
int mesh_new(struct mesh **mesh, const struct mesh_config *config, char *errmsg,
             size_t errmsg_size);

// Returns the listening endpoint, with the port that was actually bound.
const char *mesh_endpoint(const struct mesh *mesh);

// Sets this member's cluster id. Each connection whose peer did not send that id in its handshake
// is closed and reopened, so that a new handshake carries the id.
void mesh_set_cluster(struct mesh *mesh, uint64_t cluster);

// Sets the addresses at which member `id` is dialled, as mesh_endpoint() formats them or as
// "NAME:PORT". They are tried one by one until a connection is up, and again whenever it is lost.
// Of two members, the lower id dials at once; the other waits twice `ack_timeout_ms` first.
//
// Each call resets the reconnect backoff, so call it whenever the member announces itself. If `id`
// is this member's own, each address is dialled once to look for an older process with that id.
void mesh_set_endpoints(struct mesh *mesh, uint64_t id, const char *const *endpoints, size_t count);

// Closes the connection to a member and stops dialling it. The member may still connect.
void mesh_forget(struct mesh *mesh, uint64_t id);

bool mesh_is_up(const struct mesh *mesh, uint64_t id);
// Returns the cluster id from the peer's handshake, or 0 if the peer had no cluster or is not
// connected.
uint64_t mesh_cluster(const struct mesh *mesh, uint64_t id);

// Returns why the last attempts to reach a member failed, or NULL if none has failed since the last
// connection. `*endpoint` is set to the endpoint concerned. Both strings are borrowed.
const char *mesh_failure(const struct mesh *mesh, uint64_t id, const char **endpoint);
// Returns the time since a connected member last sent data, or 0 if it is not connected.
uint64_t mesh_silent_ms(const struct mesh *mesh, uint64_t id);

// Queues a frame whose body is a copy of the `count` parts. Returns false if there is no connection
// or the queue is full. The frames of one loop iteration leave in one write.
bool mesh_send(struct mesh *mesh, uint64_t to, uint8_t type, const uv_buf_t *parts, size_t count);
// Returns how many bytes are queued for a member and not yet passed to the kernel.
size_t mesh_queued_bytes(const struct mesh *mesh, uint64_t to);
void mesh_flush(struct mesh *mesh); // writes queued frames now; call it before mesh_free()

uint64_t mesh_dropped(const struct mesh *mesh, enum mesh_drop drop);
const char *mesh_drop_name(enum mesh_drop drop); // a one-word name for status output

// Closes all connections and the listener. The only later callback is `on_closed`, from the loop,
// once all handles are closed.
void mesh_free(struct mesh *mesh, void (*on_closed)(void *context));

struct endpoint;
// Parses a listening endpoint. Returns false, with a message in `errmsg`, if the endpoint is
// invalid or requires a key.
bool mesh_parse_endpoint(struct endpoint *endpoint, const char *text, bool has_key, char *errmsg,
                         size_t errmsg_size);

#endif
