// SPDX-License-Identifier: MIT
// Items exchanged between the loop, the worker thread and Paho: requests with their results, and
// events. The worker owns the queues that hold the items.
#ifndef TRANSPORTS_MQTT_PAHO_ITEM_H
#define TRANSPORTS_MQTT_PAHO_ITEM_H

#include "negotiation.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

struct mqtt_paho;

enum {
    MQTT_REASON_MAX = 256,        // size of the text of a connect item
    MQTT_MESSAGE_MAX = 64 * 1024, // 16 times the maximum beacon size (M2)
};

struct mqtt_broker {
    const char *host;
    int port;
    bool tls;
    const char *path; // WebSocket path with its leading slash; NULL for plain MQTT
    const char *alpn; // TLS ALPN protocol, or NULL
    const char *client_id;
    const char *user;                           // may be NULL
    const char *password;                       // may be NULL
    const char *password_file;                  // may be NULL
    const char *ca_file, *cert_file, *key_file; // for TLS; may be NULL
    const char *will;                           // will topic, cleared when the connection is lost
};

// The worker's own reason codes for closing a connection.
enum {
    MQTT_SILENT = -1000,  // too many requests were not answered
    MQTT_NOT_READ = -1001 // the loop has stopped collecting events
};

enum mqtt_item_type {
    MQTT_CONNECT,
    MQTT_SUBSCRIBE,
    MQTT_UNSUBSCRIBE,
    MQTT_PUBLISH,
    MQTT_LOST,       // an established connection has ended
    MQTT_UNANSWERED, // a request timed out; `text` is its topic
    MQTT_MESSAGE     // a message was received
};

// A request, which is returned with its result, or an event. A single malloc() block.
struct mqtt_item {
    TAILQ_ENTRY(mqtt_item) entry;
    const struct mqtt_paho *paho; // the connection that the request was submitted to
    enum mqtt_item_type type;
    unsigned generation; // identifies the connection
    int code;            // 0: success; positive: broker's reason code; negative: Paho's
    int64_t sent_ns;     // CLOCK_BOOTTIME at submission; 0 if never acknowledged
    struct mqtt_connect_params connect_params; // connect: requested options
    struct mqtt_limits limits;                 // connect: the broker's limits
    bool unanswered;   // connect: TCP accepted, but no CONNACK; others: timed out
    bool retain;       // publish, message
    bool is_qos0;      // publish
    bool no_local;     // subscribe: MQTT 5 No Local option
    unsigned expiry_s; // publish: message expiry; 0 means never
    // The topic. For a connect: the broker's address, an error message, or "" if `code` gives the
    // reason.
    char *text;
    unsigned char *bytes; // publish, message
    size_t len;
};
TAILQ_HEAD(mqtt_items, mqtt_item);

#endif
