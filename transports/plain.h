// SPDX-License-Identifier: MIT
// A plain connection to a broker: the MQTT transport without groups, probes and presence records.
// It sends only what its host requests, and MQTT's pings.
#ifndef TRANSPORTS_PLAIN_H
#define TRANSPORTS_PLAIN_H

#include "asyncactor/client.h"
#include "asyncactor/transport.h"

enum { PLAIN_WILL_MAX = 128 };

// The callbacks get the `host` of the transport's configuration, and are called from the loop. Of
// `host_ops`, the connection calls up(), down(), proof(), overrun(), closed() and log().
struct plain_config {
    const char *const *filters; // ends with NULL; outlives the connection
    const char *will_topic;     // NULL: no will
    // The link's connection to the same broker, which is up whenever this one connects; or NULL.
    struct actor_transport *first;
    // Precedes each attempt, and writes the text of its will, which is not retained. Returns false
    // to make no attempt until retry() of actor_transport_info. Must not call the connection.
    // May be NULL, like proof() and overrun().
    bool (*prepare)(void *host, char will[PLAIN_WILL_MAX]);
    actor_client_fn *event; // gets ACTOR_CLIENT_MESSAGE, _ACKED, _REFUSED and _SUBSCRIBED
    // A denied publish or subscription ends the connection, and counts like a refused login.
    bool is_refusal_fatal;
};

// A plain connection also takes keepalive_ns(), other_end() and close() of the MQTT transport, and
// the functions of its actor_transport_info. Neither close() nor reconnect() causes the will.
struct actor_plain_ops {
    // Like open() of a transport. `config` has the size of this release.
    int (*open)(struct actor_transport **connection, const struct actor_transport_config *config,
                const struct plain_config *plain, char *why, size_t why_size);
    // These five work like their namesakes in client.h. Under MQTT 5, brokers discard a message
    // that has waited for `expiry_s`, unless that is 0.
    int (*publish)(struct actor_transport *connection, const char *topic, const void *payload,
                   size_t len, unsigned flags, unsigned expiry_s);
    unsigned (*unacked)(const struct actor_transport *connection);
    bool (*is_behind)(const struct actor_transport *connection);
    void (*prove)(struct actor_transport *connection);
    void (*set_timeout)(struct actor_transport *connection, int64_t timeout_ns);
    // Like actor_client_subscribe() or actor_client_unsubscribe().
    int (*set_filter)(struct actor_transport *connection, const char *filter, bool is_wanted);
    // Replaces a connection that is up. Calls down() with `reason` before it returns.
    void (*reconnect)(struct actor_transport *connection, const char *reason);
    // Limits the delay between attempts, except after a refused login or certificate.
    void (*limit_retries)(struct actor_transport *connection, int64_t delay_ns);
    // Lets any MQTT connection connect without delay beside an idle one. Call right after open().
    void (*hurry)(struct actor_transport *connection);
    // Passes actor_link_test_login() to a link's own connection.
    void (*test_login)(struct actor_transport *connection);
    // Asks the broker for packets of up to 1 MiB instead of 64 KiB. Call right after open().
    void (*take_large_packets)(struct actor_transport *connection);
    // Reconnects without the delay that short-lived connections have earned. Call from down().
    void (*excuse_loss)(struct actor_transport *connection);
    // Like count_bytes() of actor_transport_info, for a witness. Includes its probes.
    void (*count_witness_bytes)(struct actor_transport *witness, uint64_t *sent,
                                uint64_t *received);
};

#endif
