// SPDX-License-Identifier: MIT
// Finds out in a thread what the next connection to a broker would meet. A probe never logs in,
// because a broker that derives the client identifier from the login would evict a connection.
#ifndef TRANSPORTS_MQTT_NET_BROKER_PROBE_H
#define TRANSPORTS_MQTT_NET_BROKER_PROBE_H

#include "base/os/background.h"
#include "broker_socket.h"
#include "tls.h"

enum probe_depth {
    PROBE_NOTHING,
    PROBE_FILES,  // the CA, certificate and key can be loaded
    PROBE_PORT,   // the host accepts a TCP connection, which the broker itself does not see
    PROBE_SESSION // TLS, if any, succeeds; the broker is then asked for an answer
};

struct probe_request {
    char address[64]; // numeric
    enum probe_depth depth;
    enum probe_depth depth_after_change; // applies instead if `login` is outdated
    uint64_t login;                      // of the last result
};

enum probe_outcome {
    PROBE_PASSED,
    PROBE_UNREACHABLE,
    PROBE_NO_TLS,  // the handshake has failed, perhaps only because of the network
    PROBE_REFUSED, // a file cannot be used, or a certificate was refused
    PROBE_UNANSWERED
};

struct probe_report {
    enum probe_depth depth;
    uint64_t login; // a hash of the versions of the login's files
    enum probe_outcome outcome;
    char failure[MQTT_TLS_TEXT_BYTES];
    struct mqtt_expiry expiry;
    struct mqtt_traffic traffic;
};

typedef void broker_probe_fn(void *context, const struct probe_report *report);

// Copies its arguments. Returns as background_start() does.
struct background *broker_probe_start(struct uv_loop_s *loop, const struct mqtt_broker *broker,
                                      const struct probe_request *request, broker_probe_fn *done,
                                      void *context);

#endif
