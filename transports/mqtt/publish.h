// SPDX-License-Identifier: MIT
// Requests to the broker: publishing within its limits, and acknowledgements that verify the link.
#ifndef TRANSPORTS_MQTT_PUBLISH_H
#define TRANSPORTS_MQTT_PUBLISH_H

#include "mqtt_state.h"

// Wakes the worker at the end of this loop iteration. Call after every request to the worker.
void mqtt_publish_schedule_flush(struct actor_transport *transport);

// Returns the overhead of a QoS 1 PUBLISH in bytes: lengths, topic, packet identifier and
// properties.
size_t mqtt_publish_overhead_bytes(const struct actor_transport *transport, size_t topic_len,
                                   unsigned expiry_s);

// Returns whether such a PUBLISH fits the broker's size limit. Logs a rate-limited warning if not.
bool mqtt_publish_fits(struct actor_transport *transport, const char *topic, size_t len,
                       unsigned expiry_s);

// Publishes within the broker's limits, clearing the retain flag if the broker does not support it.
// Returns 0, 1 if an older queued message was dropped to make room, or a negative errno.
int mqtt_publish(struct actor_transport *transport, const char *topic, const void *bytes,
                 size_t len, struct mqtt_publish_options publish_options);

// Returns whether the link has enough groups to reduce the work per packet. Group packets then use
// QoS 0, with the echo as their only confirmation, and the loop collects events in batches.
bool mqtt_has_many_groups(const struct actor_transport *transport);

// Sends a no-op request of the given type. The broker's response verifies the link
// (PROTOCOL.md J3).
void mqtt_publish_noop(struct actor_transport *transport, enum noop_type noop_type);

// Switches to the next type of no-op request.
void mqtt_publish_next_noop_type(struct actor_transport *transport);

// Returns whether `topic` is the topic of the no-op requests.
bool mqtt_is_noop_topic(const char *topic);

#endif
