// SPDX-License-Identifier: MIT
// Items that the loop, the worker's thread and the Paho library pass to each other: requests with
// their outcome, and news. The lists that hold them are the worker's.
#ifndef TRANSPORTS_MQTT_ITEM_H
#define TRANSPORTS_MQTT_ITEM_H

#include "terms.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

struct mqtt_paho;

enum {
    MQTT_REASON_MAX = 256,        // bytes in the text of a connect
    MQTT_MESSAGE_MAX = 64 * 1024, // sixteen times what a beacon may be (M2)
};

struct mqtt_broker {
    const char *host;
    int port;
    bool tls;
    const char *path; // of a websocket, from its slash on; NULL: plain MQTT
    const char *alpn; // a protocol that TLS asks for; NULL: none
    const char *client_id;
    const char *user;                           // NULL: none
    const char *password;                       // NULL: none
    const char *password_file;                  // the password stands there; NULL: nowhere
    const char *ca_file, *cert_file, *key_file; // of TLS; NULL: none
    const char *will; // a topic that is cleared when the connection is lost
};

// Codes of the worker's own, for the end of a connection.
enum {
    MQTT_SILENT = -1000,  // too many requests were not answered
    MQTT_NOT_READ = -1001 // the loop does not take its news
};

enum mqtt_kind {
    MQTT_CONNECT,
    MQTT_SUBSCRIBE,
    MQTT_UNSUBSCRIBE,
    MQTT_PUBLISH,
    MQTT_LOST,       // an established connection has ended
    MQTT_UNANSWERED, // a request, `text` is its topic
    MQTT_MESSAGE     // has arrived
};

// A request, which comes back with its outcome, or news. One block of malloc().
struct mqtt_item {
    TAILQ_ENTRY(mqtt_item) entry;
    const struct mqtt_paho *paho; // that was asked
    enum mqtt_kind kind;
    unsigned generation;     // of the connection
    int code;                // 0: done; positive: the broker's reason; negative: the library's
    int64_t sent_ns;         // CLOCK_BOOTTIME just before the library got it; 0: nobody confirms it
    struct mqtt_terms terms; // connect: what is asked for,
    struct mqtt_limits limits; // and what the broker allows
    bool unanswered;           // connect: somebody took it, and gave no answer; else: given up
    bool retain;               // publish, message
    bool is_qos0;              // publish
    bool no_local;        // subscribe: without what this node publishes, where MQTT 5 is spoken
    unsigned expiry_s;    // publish: the broker forgets it then; 0: never
    char *text;           // the topic; of a connect: the broker's address, or why it failed, or ""
                          // where `code` says it
    unsigned char *bytes; // publish, message
    size_t len;
};
TAILQ_HEAD(mqtt_items, mqtt_item);

#endif
