// SPDX-License-Identifier: MIT
// Implements actor_link_tls_state(). A connection outlives the certificates that it was made with,
// so only a new handshake shows whether the next one would succeed.
#ifndef TRANSPORTS_MQTT_NET_TLS_WATCH_H
#define TRANSPORTS_MQTT_NET_TLS_WATCH_H

#include "asyncactor/transport.h"
#include "broker_probe.h"

// Zero-initialize before use.
struct tls_watch {
    struct background *job;   // the owner cancels it
    struct probe_report last; // the last one that the network has not spoiled
    uint64_t login;
    int64_t due_ns; // of the next probe if no file changes; the owner may set it to 0
};

// Starts a probe if one is due or a file has changed. With an `address` of NULL, only the files are
// read.
void tls_watch_update(struct tls_watch *watch, struct uv_loop_s *loop,
                      const struct mqtt_broker *broker, const char *address);

// Writes `text` unless the result is ACTOR_TLS_OK.
enum actor_tls_state tls_state_of(const struct probe_report *report,
                                  const struct mqtt_broker *broker, char *text, size_t size);

#endif
