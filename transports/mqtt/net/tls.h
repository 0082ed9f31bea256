// SPDX-License-Identifier: MIT
// TLS sessions of our own. Paho reports little about a failed handshake, and nothing about the
// certificates of one that has succeeded. All functions may block for several seconds.
#ifndef TRANSPORTS_MQTT_NET_TLS_H
#define TRANSPORTS_MQTT_NET_TLS_H

#include "broker.h"

#include <stddef.h>
#include <stdint.h>

enum { MQTT_ALPN_MAX = 64, MQTT_TLS_TEXT_BYTES = 256 };

// Writes a one-entry ALPN list in OpenSSL's length-prefixed format. Returns the list's length.
size_t mqtt_tls_write_alpn(const struct mqtt_broker *broker, char list[MQTT_ALPN_MAX + 2]);

// Zero-initialize before use.
struct mqtt_tls {
    struct ssl_ctx_st *context;
    struct ssl_st *ssl;
    bool is_wanted;  // the broker has asked for a client certificate, and there is none
    bool is_refused; // either side has refused the other's certificate, or the lack of one
    char text[MQTT_TLS_TEXT_BYTES];
};

// Loads the CA, certificate and key. Returns an error message, which is static or in `tls`, or
// NULL. In either case the session needs mqtt_tls_free().
const char *mqtt_tls_load(struct mqtt_tls *tls, const struct mqtt_broker *broker);

// Performs the handshake on a connected, non-blocking socket. Returns as mqtt_tls_load() does.
const char *mqtt_tls_connect(struct mqtt_tls *tls, int fd, const char *host);

// Send a short message, and read what arrives next. mqtt_tls_read() returns the number of bytes, or
// 0 after an error or a timeout.
bool mqtt_tls_write(struct mqtt_tls *tls, const void *bytes, size_t len);
size_t mqtt_tls_read(struct mqtt_tls *tls, void *bytes, size_t size);

// The certificate whose end needs a warning first.
struct mqtt_expiry {
    int64_t read_s, warn_s, end_s;  // when it was read, needs a warning and ends, on the wall clock
    char text[MQTT_TLS_TEXT_BYTES]; // "": there is no certificate
};

// Looks at the client's chain, and after a handshake at the broker's, up to its CA.
struct mqtt_expiry mqtt_tls_expiry(const struct mqtt_tls *tls);

void mqtt_tls_free(struct mqtt_tls *tls);

#endif
