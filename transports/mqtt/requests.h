// SPDX-License-Identifier: MIT
// Requests to the broker: publishing within its limits, and proofs of the link.
#ifndef TRANSPORTS_MQTT_REQUESTS_H
#define TRANSPORTS_MQTT_REQUESTS_H

#include "state.h"

// Wakes the worker at the end of this round of the loop. Follows every request to the worker.
void mqtt_requests_flush_soon(struct actor_transport *transport);

// Bytes of a PUBLISH of QoS 1 beside its payload: lengths, topic, identifier, properties.
size_t mqtt_frame_bytes(const struct actor_transport *transport, size_t topic_len,
                        unsigned expiry_s);

// Whether the broker takes such a PUBLISH. A refusal is logged now and then.
bool mqtt_requests_fits(struct actor_transport *transport, const char *topic, size_t len,
                        unsigned expiry_s);

// Publishes within the broker's limits: where it keeps no messages they are for those who listen
// now. Returns 0, 1 if another one had to go for it, or a negative errno.
int mqtt_requests_publish(struct actor_transport *transport, const char *topic, const void *bytes,
                          size_t len, struct mqtt_manner manner);

// A link of many groups spares work for each packet. The echo alone confirms a group's packet, and
// the loop takes its news in batches.
bool mqtt_has_many_groups(const struct actor_transport *transport);

// Sends a request of that kind. Its answer proves the link (J3).
void mqtt_requests_prove(struct actor_transport *transport, enum proof proof);

// Takes the next kind of proof from now on.
void mqtt_requests_change_proof(struct actor_transport *transport);

// Whether a request about this topic is a proof.
bool mqtt_is_proof(const char *topic);

#endif
