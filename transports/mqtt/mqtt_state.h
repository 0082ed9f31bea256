// SPDX-License-Identifier: MIT
// State of the MQTT transport. Accessed only from the loop thread.
#ifndef TRANSPORTS_MQTT_MQTT_STATE_H
#define TRANSPORTS_MQTT_MQTT_STATE_H

#include "echo.h"
#include "mqtt_presence.h"
#include "os/backoff.h"
#include "os/ratelimit.h"
#include "paho_worker.h"
#include "transports/common/channel_table.h"
#include "transports/common/host.h"

#include <uv.h>

enum {
    RETRY_FIRST_MS = 100,         // initial backoff, doubled after each failure
    RETRY_MAX_MS = 1200,          // maximum backoff: reconnects within 2 s of the broker's return
    RESTART_MS = 3000,            // for this long after a loss, an unreachable broker is polled
    RESTART_POLL_MS = 150,        // at this interval, to keep the outage short
    RETRY_REFUSED_MS = 5000,      // after an error that needs a configuration change
    RETRY_LIMITS_MS = 60000,      // after an error that needs higher broker limits
    STABLE_CONNECTION_MS = 10000, // minimum lifetime of a connection that resets the backoff
    FLAP_FIRST_MS = 1000,         // initial backoff from the second short-lived connection in a row
    FLAP_MAX_MS = 23000,          // maximum of that backoff: under 30 s with jitter and probe
    PROBE_MS = 500,               // before that backoff, a probe tests whether the broker runs
    FLAP_WARN_COUNT = 4,          // short-lived connections in a row that trigger a warning
    SUBSCRIBE_MS = 10000,         // timeout for the confirmation of all subscriptions
    PACKET_MAX = 4096,            // maximum packet size (PROTOCOL.md M2)
    CLIENT_ID_MAX = 128,
};

#define UNCONFIRMED "the broker does not acknowledge subscriptions"

// No-op requests that the broker acknowledges; Paho has no call that sends a PINGREQ. For each
// type, some brokers never respond.
enum noop_type {
    NOOP_UNSUBSCRIBE, // invisible to other clients, and free for the broker
    NOOP_SUBSCRIBE,   // costs the broker a little memory
    NOOP_PUBLISH,     // may be forwarded by a bridge
    NOOP_TYPE_COUNT
};

enum state {
    WAITING,
    PROBING, // waiting, with a bare TCP connection that shows whether the broker has gone away
    CONNECTING,
    SUBSCRIBING, // also waiting for the echoes of the probes
    UP,
    SEND_ONLY, // connected but send-only: a topic does not echo
    CLOSING
};

struct topic {
    struct channel_entry link; // link.name points to the group part of `text`
    bool is_probe_deferred;    // the probe is deferred; see mqtt_echo_check_defer_probe()
    bool is_last_qos0;         // the last packet was QoS 0, so is not acknowledged
    bool is_verified;          // reception was verified since subscribing
    int64_t joined_ns;         // when the group was joined
    struct mqtt_echoes echoes; // this node's outstanding packets
    char text[];
};

struct actor_transport {
    struct actor_transport_config config;
    struct mqtt_worker *worker;
    uv_async_t wakeup;
    uv_timer_t timer;      // timeout of the current state
    uv_timer_t echo_timer; // runs while an echo is outstanding
    int batch_fd;          // timerfd for event batching; -1 until needed
    uv_poll_t batch_poll;  // watches batch_fd
    uv_idle_t requests;    // wakes the worker once per loop iteration
    int handles;           // open handles
    enum state state;
    unsigned generation;
    struct mqtt_negotiation negotiation;
    struct mqtt_limits limits; // of the current broker
    enum noop_type noop_type;  // no-op request type used on this connection
    int64_t noop_sent_ns;      // when the last no-op request was sent for the host
    bool wants_ack;            // an acknowledgement was requested in this loop iteration
    struct backoff retry;
    struct backoff flap_backoff; // backoff after short-lived connections
    int flap_count;              // short-lived connections in a row
    int probe_fd;                // while PROBING; else -1
    uint64_t restart_end_ms;     // loop clock; see RESTART_MS
    uint64_t connected_ms;       // loop clock
    int broker_port;
    char broker_address[64]; // numeric; "" before the first connection
    int64_t confirmed_ns;    // send time of the newest acknowledged request
    int64_t reprobed_ns;     // when probes were resent because of a missing echo, or 0
    struct host_status reported;
    struct channel_entry *groups;
    struct channel_table topics;   // `groups`, indexed by name
    unsigned unverified_count;     // topics whose reception is not yet verified
    struct mqtt_echo_list missing; // packets whose echo is outstanding
    struct mqtt_presence *presence;
    struct ratelimit unsent, retained, refused, unanswered, too_large;
    char client_id[CLIENT_ID_MAX];
};

#endif
