// SPDX-License-Identifier: MIT
// The settings of a connection to a broker.
#ifndef TRANSPORTS_MQTT_NET_BROKER_H
#define TRANSPORTS_MQTT_NET_BROKER_H

#include "transports/plain.h"

#include <stdbool.h>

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
    const char *will;                           // topic that the broker clears on connection loss
    // A connect must be fast: it reuses an address that has worked, and wakes Paho's receiver.
    bool is_urgent;
    bool is_plain;  // the will is `will_text`, and not a presence record's end
    bool is_client; // a plain connection beside a link, which may receive a whole fleet
    bool holds;     // a link with `hold`: silence ends a connection
    char will_text[PLAIN_WILL_MAX]; // never retained; "": none
};

// Copies the settings and their strings into zeroed memory. Returns false when out of memory. In
// either case, the copy needs mqtt_broker_free().
bool mqtt_broker_copy(struct mqtt_broker *copy, const struct mqtt_broker *broker);
void mqtt_broker_free(struct mqtt_broker *copy);

#endif
