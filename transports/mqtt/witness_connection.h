// SPDX-License-Identifier: MIT
// The connection to a broker that serves as witness (rule U4). It carries no messages, has
// no will, and never reconnects by itself. actor_transport_info.witness has the contract.
#ifndef TRANSPORTS_MQTT_WITNESS_CONNECTION_H
#define TRANSPORTS_MQTT_WITNESS_CONNECTION_H

#include "asyncactor/transport.h"
#include "paho_worker.h"

// Like the open() of a transport, for validated settings. Returns 0 or -ENOMEM.
int mqtt_witness_open(struct actor_transport **opened, const struct actor_transport_config *config,
                      struct mqtt_broker broker, int keepalive_s);

int mqtt_witness_connect(struct actor_transport *transport, const char *group);
void mqtt_witness_disconnect(struct actor_transport *transport, const char *group);
void mqtt_witness_request(struct actor_transport *transport);
const char *mqtt_witness_address(const struct actor_transport *transport);
enum actor_tls_state mqtt_witness_tls_state(struct actor_transport *transport, char *text,
                                            size_t size);
void mqtt_witness_count_bytes(struct actor_transport *transport, uint64_t *sent,
                              uint64_t *received);
void mqtt_witness_close(struct actor_transport *transport, bool orderly);

#endif
