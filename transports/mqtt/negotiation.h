// SPDX-License-Identifier: MIT
// Connect negotiation: the options that a node requests, and the fallbacks when a broker refuses
// them. Not every broker gives a reason; some close the connection or stay silent. Options that
// worked are reused for the next connect.
#ifndef TRANSPORTS_MQTT_NEGOTIATION_H
#define TRANSPORTS_MQTT_NEGOTIATION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum mqtt_version { MQTT_3_1_1 = 4, MQTT_5 = 5 }; // protocol level on the wire

// The kinds of MQTT will (last-will message). The broker publishes the will when this node's
// connection is lost, which clears the node's presence message (rule H1).
enum mqtt_will {
    MQTT_WILL_EMPTY,
    MQTT_WILL_BYTE, // a will with the payload MQTT_GONE instead of an empty one
    MQTT_WILL_NONE  // no will: peers detect this node's failure only by timeout
};

#define MQTT_GONE "0"

// The options of a connect request.
struct mqtt_connect_params {
    enum mqtt_version version;
    enum mqtt_will will;
    bool retains; // the will is retained
    int qos;      // QoS of the will
    int keepalive_s;
    int timeout_s;            // connect timeout
    bool keeps_diagnosis;     // a failure is assumed to have the same cause as the last one
    char address[64];         // numeric; "": look the host up
    bool takes_large_packets; // up to MQTT_LARGE_PACKET_MAX
};

// The limits in a broker's CONNACK. MQTT 3.1.1 reports none.
struct mqtt_limits {
    int keepalive_s; // Server Keep Alive, or 0
    int receive_max; // maximum number of unacknowledged publishes
    size_t packet_max;
    bool retains;
    int qos;
};

// Negotiation state. Modified only by the functions below.
struct mqtt_negotiation {
    struct mqtt_connect_params connect_params; // options for the next connect
    int64_t v5_requested_ns;                   // when MQTT 5 was last requested
    int unanswered;                            // consecutive connects without a response
    // True if the broker seems overloaded: the last connect succeeded, but slowly and only after
    // unanswered attempts. The next connect then tries MQTT 5 again.
    bool is_busy;
    bool expects_will;  // the last successful connect had a will, or there has been none
    bool suspects_will; // since then, the will has been given up for lack of responses
    bool wants_no_will;
    bool is_second;            // each connect takes its version from another connection
    bool is_trial;             // a second connection that tries topics (topic_guard.h)
    bool has_awaited_fallback; // a second connection has used its quick retry
    bool has_v5_worked;        // the broker has spoken MQTT 5 during this process's lifetime
    bool lacks_v5;             // the last fallback to MQTT 3.1.1 had a cause other than an outage
    // MQTT 5 was given up because of a broker bug, and no MQTT 3.1.1 connect has succeeded yet.
    bool is_downgraded;
    bool is_login_refused;            // a login was refused since the last successful connect
    bool refuses_retained;            // the broker has rejected a retained message
    size_t packet_max;                // size limit inferred from rejected packets, or SIZE_MAX
    enum mqtt_version logged_version; // the version last logged
    bool is_will_logged;              // the log already says that the broker accepts no will
};

void mqtt_negotiation_init(struct mqtt_negotiation *negotiation, int keepalive_s);

// Call after mqtt_negotiation_init() for a plain connection, whose will, if any, is not retained.
void mqtt_negotiation_set_plain(struct mqtt_negotiation *negotiation, bool has_will);

// Adopts what another connection has found out about the same broker.
void mqtt_negotiation_follow(struct mqtt_negotiation *negotiation,
                             const struct mqtt_negotiation *first);

// Call before each connect, with the CLOCK_BOOTTIME time. Periodically requests all features again,
// because the broker may have been replaced.
void mqtt_negotiation_begin(struct mqtt_negotiation *negotiation, int64_t now_ns);

// Applies the broker's Server Keep Alive if it is shorter than the requested keepalive. Returns
// whether the keepalive changed.
bool mqtt_negotiation_shorten_keepalive(struct mqtt_negotiation *negotiation, int keepalive_s);

// Chooses the options for the next connect after the broker has refused one (`reason` > 0) or has
// not responded (`reason` is 0). The timeout grows with each retry of a version, because a silent
// broker may be overloaded.
// Returns a log message about the fallback, or "" if there is nothing new to log. Returns NULL if
// no fallback is left; the caller must then report the failure.
const char *mqtt_negotiation_refused(struct mqtt_negotiation *negotiation, int reason);

// Call after a connect that did not reach the broker. If earlier attempts went unanswered, returns
// to MQTT 5: the broker was probably shutting down, rather than ignoring that version.
void mqtt_negotiation_unreachable(struct mqtt_negotiation *negotiation);

// Call after a successful connect. Returns true, once, if it must be repeated with the will that
// was given up for lack of responses: an outage behind a load balancer looks the same.
bool mqtt_negotiation_restore_will(struct mqtt_negotiation *negotiation);

// Call after a successful connect that took `took_ns`. Writes a log message about the broker's
// limitations, or "" if there is nothing new to log.
void mqtt_negotiation_accepted(struct mqtt_negotiation *negotiation, int64_t took_ns, char *text,
                               size_t size);

// Falls back to MQTT 3.1.1 for the next connect, to work around a broker bug. Returns false if
// 3.1.1 is already in use or was already tried without success.
bool mqtt_negotiation_downgrade(struct mqtt_negotiation *negotiation);

// Infers a limit that the broker did not announce. `reason` is the reason code of a disconnect
// (`bytes` is 0) or of a refused packet of size `bytes`. Returns whether the limit is new.
bool mqtt_negotiation_learn_limit(struct mqtt_negotiation *negotiation, int reason, size_t bytes);
// Merges the learned limits into the limits that the broker announced.
void mqtt_negotiation_merge_limits(const struct mqtt_negotiation *negotiation,
                                   struct mqtt_limits *limits);

// Return whether a CONNACK code rejects the protocol version, or the login. Codes 1 to 5 belong to
// MQTT 3.1.1, 128 and above to MQTT 5.
bool mqtt_is_version_refusal(int reason);
bool mqtt_is_login_refusal(int reason);
// Returns whether a CONNACK code says that this server takes no clients now, though another may.
bool mqtt_is_server_refusal(int reason);
// Returns whether a refusal may end by itself within seconds.
bool mqtt_is_transient_refusal(int reason);

// Reason codes for connections that the worker thread closes itself.
enum {
    MQTT_SILENT = -1000,  // too many requests were not answered
    MQTT_NOT_READ = -1001 // the event loop stopped collecting the worker's events
};

// Returns the name of an MQTT reason code.
const char *mqtt_reason_name(int reason);

// Describes a refused connect. `user` is the login name, or NULL.
void mqtt_describe_refusal(int reason, const char *user, char *text, size_t size);

// Writes the error message for a lost connection. `code` comes from the MQTT_LOST event.
void mqtt_describe_loss(int code, char *text, size_t size);

// Describes the likely cause of repeated disconnects.
void mqtt_describe_cause(int code, const char *client_id, char *text, size_t size);

#endif
