// SPDX-License-Identifier: MIT
// State of the MQTT transport. Accessed only from the loop thread.
#ifndef TRANSPORTS_MQTT_MQTT_STATE_H
#define TRANSPORTS_MQTT_MQTT_STATE_H

#include "base/os/backoff.h"
#include "base/os/ratelimit.h"
#include "echo.h"
#include "mqtt_presence.h"
#include "paho_worker.h"
#include "topic_guard.h"
#include "transports/common/channel_table.h"
#include "transports/common/host.h"
#include "transports/mqtt/net/broker_socket.h"
#include "transports/mqtt/net/tls_watch.h"
#include "transports/retry_pace.h"

#include <uv.h>

enum {
    RETRY_FIRST_MS = 100,         // initial backoff, doubled after each failure
    RESTART_MS = 3000,            // duration of fast retries after the connection is lost
    RESTART_POLL_MS = 150,        // interval of those fast retries, which keep an outage short
    HOLD_RETRIES_MS = 23000,      // with `hold`, a lease may outlast a connection by this long
    RETRY_LIMITS_MS = 60000,      // retry delay after an error that needs higher broker limits
    STABLE_CONNECTION_MS = 10000, // minimum lifetime of a connection that resets the backoff
    FLAP_FIRST_MS = 1000,     // initial reconnect delay after two short-lived connections in a row
    FLAP_MAX_MS = 23000,      // maximum of that delay; under 30 s with jitter and PROBE_MS added
    PROBE_MS = 500,           // time for a TCP test of whether the broker is still running
    SLOW_TIMEOUT_FACTOR = 10, // stretches the connect timeout of a metered link
    SLOW_TIMEOUT_MAX_S = 60,
    LOGIN_POLL_MS = 1000,    // how often a long wait looks for new credentials
    DIAGNOSIS_INTERVAL = 4,  // one in so many delayed attempts has its failure diagnosed
    FORK_REPEATS_MAX = 2,    // connections in a row that are given up because of a fork()
    FLAP_WARN_COUNT = 4,     // short-lived connections in a row that trigger a warning
    SUBSCRIBE_MS = 10000,    // timeout for the confirmation of all subscriptions
    PLAIN_ANSWER_MS = 30000, // a plain connection waits this long for any acknowledgement
    // While a node subscribes, each arrival of another node beyond the first few delays it.
    ARRIVALS_FREE = 8,
    ARRIVALS_OF_CROWD = 48, // assumed as soon as packets show a crowd
    ARRIVALS_MAX = 300,
    ARRIVAL_MS = 100,  // the longest delay for each
    PACKET_MAX = 4096, // maximum packet size (rule M2)
    PUBLISH_MAX = 1024 * 1024,
    TOPIC_MAX = 512,
    CLIENT_ID_MAX = 144,
};

#define UNCONFIRMED "the broker does not acknowledge subscriptions"

// Dummy requests whose response confirms that the broker is reachable; Paho has no call that sends
// a PINGREQ. There are several types, because each type is ignored by some brokers.
enum noop_type {
    NOOP_UNSUBSCRIBE, // a dummy UNSUBSCRIBE: invisible to other clients, and free for the broker
    NOOP_SUBSCRIBE,   // a dummy SUBSCRIBE, which costs the broker a little memory
    NOOP_PUBLISH,     // a dummy PUBLISH, which a bridge may forward to other brokers
    NOOP_TYPE_COUNT
};

enum state {
    WAITING,
    PROBING, // a plain TCP connection is testing whether the broker is still running
    CONNECTING,
    SUBSCRIBING, // waiting for subscriptions to be confirmed and test packets to be echoed
    UP,
    SEND_ONLY, // the broker accepts this node's packets on a topic but does not deliver them
    CLOSING
};

struct topic {
    struct channel_entry link; // link.name points to the group part of `text`
    bool is_probe_deferred;    // the test packet is still to be sent, after a random delay
    bool is_last_qos0;         // the last packet used QoS 0, so the broker will not acknowledge it
    bool is_verified;          // the current subscription is known to deliver messages
    int64_t joined_ns;         // when the group was joined
    int64_t throttled_ns;      // when a test packet followed a refusal; 0: an echo has come since
    struct mqtt_echoes echoes; // packets that the broker has not yet echoed back
    char text[];
};

struct actor_transport {
    struct actor_transport_config config;
    struct mqtt_worker *worker;
    uv_async_t wakeup;
    uv_timer_t timer;      // timeout of the current state
    uv_timer_t echo_timer; // runs while the broker has yet to send back a published packet
    uv_timer_t idle_timer; // restarts at each request; see on_idle() in publish.c
    uv_timer_t pause;      // runs between two batches of a plain connection
    int handles;           // open handles
    int batch_fd;          // timerfd for event batching; -1 until needed
    uv_poll_t batch_poll;  // watches batch_fd
    uv_idle_t requests;    // wakes the worker once per loop iteration
    enum state state;
    unsigned generation;
    struct mqtt_negotiation negotiation;
    struct mqtt_limits limits; // limits of the current broker
    enum noop_type noop_type;  // type of dummy request used as a ping on this connection
    int64_t noop_sent_ns;      // when the host last had a ping sent to the broker; 0: never
    bool answers_unsubscribe;
    bool ignores_unsubscribe; // a no-op of this plain connection has timed out
    bool wants_ack;           // send a ping at the end of this loop iteration
    struct backoff retry;
    struct retry_pace pace;
    bool is_refused;             // the last attempt failed because of a login or certificate
    unsigned slow_attempts;      // how many attempts in a row `pace` has delayed
    uint64_t retry_ms;           // uv_now() time of such an attempt; 0: none is planned
    uint64_t login_stamp;        // host_login_stamp() at the last attempt of a metered link
    struct backoff flap_backoff; // backoff after short-lived connections
    int flap_count;              // short-lived connections in a row
    int fork_repeats;            // see FORK_REPEATS_MAX
    int probe_fd;                // socket of the TCP test in state PROBING; otherwise -1
    uint64_t restart_end_ms;     // uv_now() time at which fast retries end; see RESTART_MS
    bool holds;                  // the host has passed the option `hold` (rule L9)
    uint64_t hold_end_ms;        // uv_now() time; see HOLD_RETRIES_MS, the longest default lease
    int early_packets;         // received from other nodes since the subscription began; saturates
    int arrivals;              // new presence messages in that time, up to ARRIVALS_MAX
    uint64_t ms_per_arrival;   // how long each of them delays this node; random
    uint64_t connected_ms;     // uv_now() time of the last successful connect
    unsigned unverified_count; // topics not yet known to deliver messages
    int broker_port;
    char broker_address[64]; // the broker's IP address; "" before the first connection
    int64_t confirmed_ns;    // send time of the newest acknowledged request
    // When test packets were last sent because the broker had not sent a packet back; 0: none sent.
    int64_t reprobed_ns;
    struct mqtt_meter meter; // includes the guard's trials
    struct host_status reported;
    struct channel_entry *groups;
    struct channel_table topics;   // `groups`, indexed by name
    struct mqtt_echo_list missing; // packets of all topics that the broker has not yet echoed back
    struct mqtt_echoes abandoned;  // the same for topics that were left
    struct mqtt_presence *presence;
    const struct transport_lease_ops *lease_ops; // may be NULL
    void *link;                                  // their argument
    struct mqtt_guard guard;
    struct tls_watch tls_watch;
    struct plain_config plain;
    bool is_plain; // see transports/plain.h
    bool takes_large_packets;
    unsigned unacked; // QoS 1 publishes of a plain connection that await their acknowledgement
    unsigned awaited; // the oldest of them, which were queued by `awaited_ns`
    int64_t awaited_ns;
    uint64_t answer_ms;      // timeout of their next acknowledgement; 0: PLAIN_ANSWER_MS
    uint64_t answer_rest_ms; // the part of that time which follows the running timer
    int64_t behind_until_ns; // see actor_client_is_behind()
    struct ratelimit unsent, retained, refused, unanswered, too_large;
    char client_id[CLIENT_ID_MAX];
};

// Whether the host is a steady leader, whose lease can outlast an outage of the link.
static inline bool mqtt_has_role(const struct actor_transport *transport)
{
    return transport->lease_ops != NULL && transport->lease_ops->has_role(transport->link);
}

#endif
