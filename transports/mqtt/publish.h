// SPDX-License-Identifier: MIT
// Requests to the broker: publishing within its limits, and acknowledgements that verify the link.
#ifndef TRANSPORTS_MQTT_REQUESTS_H
#define TRANSPORTS_MQTT_REQUESTS_H

#include "mqtt_state.h"

// Wakes the worker at the end of this loop iteration. Call after every request to the worker.
void mqtt_requests_flush_soon(struct actor_transport *transport);

// Returns the overhead of a QoS 1 PUBLISH in bytes: lengths, topic, packet identifier and
// properties.
size_t mqtt_frame_bytes(const struct actor_transport *transport, size_t topic_len,
                        unsigned expiry_s);

// Returns whether such a PUBLISH fits the broker's size limit. Logs a rate-limited warning if not.
bool mqtt_requests_fits(struct actor_transport *transport, const char *topic, size_t len,
                        unsigned expiry_s);

// Publishes within the broker's limits, clearing the retain flag if the broker does not support it.
// Returns 0, 1 if an older queued message was dropped to make room, or a negative errno.
int mqtt_requests_publish(struct actor_transport *transport, const char *topic, const void *bytes,
                          size_t len, struct mqtt_manner manner);

// Returns whether the link has enough groups to reduce the work per packet. Group packets then use
// QoS 0, with the echo as their only confirmation, and the loop collects events in batches.
bool mqtt_has_many_groups(const struct actor_transport *transport);

// Sends a no-op request of the given type. The broker's response verifies the link (J3).
void mqtt_requests_prove(struct actor_transport *transport, enum proof proof);

// Switches to the next type of no-op request.
void mqtt_requests_change_proof(struct actor_transport *transport);

// Returns whether `topic` is the topic of the no-op requests.
bool mqtt_is_proof(const char *topic);

#endif
