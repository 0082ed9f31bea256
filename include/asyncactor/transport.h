// SPDX-License-Identifier: MIT
// The transport interface. A transport provides a broadcast channel for each group and reports
// events to its host, the link.
//
// A transport is a table of functions, none of which may block. The host calls them in the link's
// thread, and the transport must call the host in that thread only; a transport with its own
// threads hands over through uv_async_t. The built-in transports use this same interface.
// Rule numbers refer to doc/protocol. examples/peers.c is a complete transport, and
// tests/transport/conformance.h tests this contract. A transport must also:
//
// - call up() only when this node can receive. If a server can confirm a subscription and still
//   deliver nothing, wait for the echo of a greeting().
// - call proof() with the time just before the packet was sent, and only after the packet's echo if
//   the server guarantees echoes. Leases depend on it, so leave `proves` unset rather than guess.
// - filter this node's own packets if it can. The host recognizes its own beacons, but cannot tell
//   its own `init` message from that of another process with the same name.
// - bound every queue, so that a frozen reader cannot delay the others. Drop the excess, and report
//   it with overrun() or in the log, at most once a minute.
// - validate all framing, and bound its memory whatever length a frame claims. Pass payloads on
//   unchanged; the host validates them, and tolerates reordering and duplicates.
// - isolate groups and prefixes, and escape names instead of rejecting them. "..", "%", spaces and
//   non-ASCII text must all work.
// - close only its own handles, because the loop is shared, and free its memory after the last one.
#ifndef ASYNCACTOR_TRANSPORT_H
#define ASYNCACTOR_TRANSPORT_H

#include <asyncactor/actor.h>

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

struct uv_loop_s;
struct actor_transport; // defined by each transport; opaque to the host

// A presence notification about another node (rule H1).
struct actor_transport_peer {
    const char *name;
    uint64_t incarnation; // random ID of the node's process; 0: given in `about`, or unknown
    bool here;            // false: the node is gone
    const char *about;    // the node's announcement, a JSON object; NULL if unknown
};

// Callbacks from the transport to the host. `host` is the pointer from the configuration. The
// transport must report events from the event loop, never from inside one of its own functions;
// only log() may be called there. During a callback the host may call any transport function,
// including leave() for the group of the current message, and close(). After close(), the only
// event is closed().
struct actor_transport_host_ops {
    // The connection works and all joined groups are subscribed. Called again after each outage.
    void (*up)(void *host);
    // The connection does not work, and the transport keeps trying. `reason` is an error message
    // without the URL. Also called before the first up(), and again whenever the reason changes.
    void (*down)(void *host, const char *reason);
    // Delivers a packet for a joined group. An oversized packet is either dropped or delivered with
    // a length above the limit. `group` and `bytes` need only be valid during the call.
    void (*message)(void *host, const char *group, const void *bytes, size_t len);
    // The server has acknowledged the packet sent at `sent_ns` (CLOCK_BOOTTIME). `sent_ns` must
    // increase from call to call.
    void (*proof)(void *host, int64_t sent_ns);
    // `count` messages were dropped because this node did not read them in time (M3).
    void (*overrun)(void *host, uint64_t count);
    // close() has completed and the transport is freed. Without a preceding close(), this call
    // means that the transport has failed permanently and is freed.
    void (*closed)(void *host);
    // Logs a line. `level` is an enum actor_log_level (actor.h).
    void (*log)(void *host, int level, const char *line);
    // Another node has arrived in or left `group`, or all its announced groups if `group` is NULL.
    // A notification may precede up(), and may be late or repeated. `peer` and its strings need
    // only be valid during the call.
    void (*peer)(void *host, const char *group, const struct actor_transport_peer *peer);
    // Writes a unique probe packet for a joined group (M4). A transport may send a probe at any
    // time to test whether its packets come back; receivers change no state. `packet` must have
    // space for 4096 bytes. Returns the length, or 0 if this node only listens and must not send.
    // The host does not call the transport from this function.
    size_t (*greeting)(void *host, const char *group, void *packet);
    // Returns how long, in nanoseconds, the transport may delay reading in order to read several
    // packets at once (M5). The result depends on the timing parameters of the joined groups. The
    // host does not call the transport from this function. NULL: packets must not be delayed.
    int64_t (*batch_ns)(void *host);
    // Only for a witness, which watches its server unless this is NULL. `failure` is NULL if the
    // server is reachable. `has_moved`: further connections use another address or login. Returns
    // whether the transport may leave an address that still works. Ignored in a program's own
    // copy of this struct, which may end before it.
    bool (*probed)(void *host, const char *failure, bool has_moved);
};

// A decoded key-value pair from the URL's query string.
struct actor_transport_option {
    const char *key, *value;
};

// The settings for open(). The host owns the strings and options, which outlive the transport.
struct actor_transport_config {
    struct uv_loop_s *loop;
    const struct actor_transport_host_ops *host_ops;
    void *host;
    const char *scheme;  // the URL scheme, e.g. "mqtt"
    const char *address; // host name, or the path for "local:"; "" when the URL has none
    int port;            // 0 when the URL has none
    const struct actor_transport_option *options; // terminated by a NULL key
    const char *user;                             // NULL: none
    const char *password;                         // NULL: none
    // A file whose first line is the password; read it at each connect. NULL: none.
    const char *password_file;
    const char *ca_file, *cert_file, *key_file; // PEM, read at each connect; NULL: none
    const char *client_id;                      // for a broker; NULL: the transport chooses
    const char *name;                           // the name of this node
    const char *prefix;                         // the prefix of all group names
    uint64_t incarnation; // random; distinguishes this process from others with the same name
    int64_t keepalive_ns;
    // A program's own copy of this struct may end here, so built-in transports never read the rest
    // from it. They use the values of the link that is being opened, or else zero.
    bool is_encrypted;           // the host authenticates every packet, and drops copies
    const char *state_directory; // for files that outlive the process; NULL: none
    bool is_minimal;             // send nothing that only repeats earlier information
};

// The packet encoding. Python nodes use CBOR on MQTT and MessagePack on Serf.
enum actor_transport_encoding { ACTOR_TRANSPORT_CBOR, ACTOR_TRANSPORT_MSGPACK };

struct actor_transport_ops {
    const char *const *schemes; // e.g. {"mqtt", "mqtts", NULL}
    const char *const *options; // the allowed URL query keys, NULL-terminated; NULL: none
    // Set if the transport reports acknowledged packets through the host's proof() callback. A
    // leader then steps down when the acknowledgements stop (rule J3).
    bool proves;
    bool echoes; // the transport may deliver this node's own packets
    // Set if the transport may report a dead node as present indefinitely. The host then trusts
    // only "gone" notifications.
    bool ghosts;
    // Set if the transport may report a dead node as present until its announcement is cleared, as
    // with a retained MQTT message. The host then believes that a node is present only after a
    // message from the node has arrived or a member list names the node.
    bool lingers;
    enum actor_transport_encoding encoding;

    // Creates the transport in the down state. Returns 0, or a negative errno with a message in
    // `why`. Fail only for a configuration that can never work: a bad port is an error, but an
    // unwritable directory is retried. After a failure nothing stays open and closed() is not
    // called.
    int (*open)(struct actor_transport **transport, const struct actor_transport_config *config,
                char *why, size_t why_size);
    // Subscribes to a group, also across reconnects. Returns 0 or a negative errno. `group` is a
    // name that doc/protocol allows, optionally followed by "/@". The host does not join a group
    // twice without leave() in between. The subscription may take effect after this call returns.
    int (*join)(struct actor_transport *transport, const char *group);
    // Unsubscribes from a joined group. No further events for the group may follow.
    void (*leave)(struct actor_transport *transport, const char *group);
    // Returns the maximum packet size for the group in bytes. Called on joining and each time the
    // link comes up. NULL: 4096 (M2).
    size_t (*packet_max)(const struct actor_transport *transport, const char *group);
    // Returns the keepalive that the server requires. Called when the link is up; the host uses the
    // shorter of this and the configured keepalive. NULL: no requirement.
    int64_t (*keepalive_ns)(const struct actor_transport *transport);
    // Returns the server's numeric address, or "" if unknown. Called when the link is up. The
    // string must stay valid until the loop runs again. NULL: the host uses the URL's address, if
    // numeric.
    const char *(*other_end)(const struct actor_transport *transport);
    // Broadcasts to a joined group. Returns 0 or a negative errno: -ENOTCONN while down, -EMSGSIZE
    // above packet_max(). Stale packets must never be sent: discard the queue when the connection
    // is lost, and drop and report packets that cannot be sent in time (M3).
    int (*send)(struct actor_transport *transport, const char *group, const void *bytes,
                size_t len);
    // Publishes to a topic, under the same rules as send(). NULL if the transport has no topics.
    int (*publish)(struct actor_transport *transport, const char *topic, const void *bytes,
                   size_t len, bool retain);
    // Publishes a retained message that expires after `for_s` seconds. NULL: the transport has no
    // expiry, and the host calls publish() instead.
    int (*keep)(struct actor_transport *transport, const char *topic, const void *bytes, size_t len,
                unsigned for_s);
    // Announces this node with a JSON object, now and after each reconnect. The announcement lasts
    // until the node leaves or loses its link. The object's last pairs may be omitted if space is
    // short. NULL if the transport has no announcements.
    int (*announce)(struct actor_transport *transport, const char *about);
    // Requests a prompt acknowledgement from the server, in a way that other nodes do not see. NULL
    // if `proves` is false.
    void (*prove)(struct actor_transport *transport);
    // Closes the transport. With `orderly`, first delivers pending packets for at most one second.
    // closed() must follow from the loop within another half second, even if the server does not
    // respond. The host makes no further calls.
    void (*close)(struct actor_transport *transport, bool orderly);
};

// Returns the built-in transport for a URL scheme, or NULL if this build has none.
const struct actor_transport_ops *actor_transport_find(const char *scheme);

// What the next TLS connection to a server would meet, from the best to the worst.
enum actor_tls_state {
    ACTOR_TLS_OK,       // also without TLS, and before the first check
    ACTOR_TLS_EXPIRING, // a certificate is within both 14 days and a sixth of its life of its end
    ACTOR_TLS_FAILING   // a file cannot be used, or either side refuses the other's certificate
};
typedef enum actor_tls_state actor_tls_state_fn(struct actor_transport *transport, char *text,
                                                size_t size);

// Returns the worst state among the link's transports that are up, and unless that is ACTOR_TLS_OK
// writes its cause to `text`. Never blocks: call it every few seconds, and it makes a handshake in
// the background when one is due. A metered link that is not urgent checks only its own files.
enum actor_tls_state actor_link_tls_state(struct actor_link *link, char *text, size_t size);

// The same for the witness of a voting group, as of its last probe.
enum actor_tls_state actor_witness_tls_state(const struct actor *actor, char *text, size_t size);

// Facts about a built-in transport that a program needs before it opens a link. They are separate
// from actor_transport_ops, which programs allocate and which therefore cannot grow. Only the
// library allocates this struct. For each flag, false is the cautious value.
struct actor_transport_info {
    const struct actor_transport_ops *ops;
    // The transport reports at once that a node's process has died, so its leave and the next turn
    // need not wait for a timeout. A steady leader's successor still waits for the lease.
    bool detects_crashes;
    // A lost packet does not delay later ones, as it does over TCP, so a shorter gap is enough.
    bool is_datagram;
    // Validates the settings without connecting. Returns a static error message, or NULL. May be
    // NULL only if open() disturbs no running node as long as no group is joined.
    const char *(*check)(const struct actor_transport_config *config);
    // Returns a static warning about a known limit of the scheme, or NULL. May be NULL.
    const char *(*warning)(const char *scheme);
    // Implements actor_link_diagnose() for an open transport that is up. May be NULL.
    void (*diagnose)(struct actor_transport *transport, actor_finding_fn *tell, void *context);
    // The server as witness for voting (rule U4), or NULL if it cannot be one. open() does
    // not connect. join() makes one attempt under `client_id`, which ends in up() or down(); a
    // connection ends in down(), or silently by leave(). prove() sends a request, and proof()
    // reports its answer. Only close() and other_end() exist besides, and groups are ignored.
    const struct actor_transport_ops *witness;
    // Reports the bytes that an open transport has moved over the network. May be NULL.
    void (*count_bytes)(struct actor_transport *transport, uint64_t *sent, uint64_t *received);
    // Implements actor_link_retry() for an open transport. Without `has_changed`, the host only
    // suspects a change, which is no reason to repeat a refused login. May be NULL.
    void (*retry)(struct actor_transport *transport, bool has_changed);
    // Passes on actor_link_config_set_metered() and actor_link_set_urgent(). May be NULL.
    void (*set_pace)(struct actor_transport *transport, bool is_metered, bool is_urgent);
    const struct actor_plain_ops *plain; // private to the library; NULL: no broker for client.h
    // Implements actor_link_delivery() for an open transport. May be NULL.
    int (*delivery)(struct actor_transport *transport, const char *topic);
    // Implement actor_link_tls_state() and actor_witness_tls_state(). May be NULL.
    actor_tls_state_fn *tls_state, *witness_tls_state;
};

// Returns the facts about the built-in transport for `url`, of which only the scheme is read, or
// NULL if this build has no such transport.
const struct actor_transport_info *actor_transport_describe(const char *url);

#ifdef __cplusplus
}
#endif
#endif
