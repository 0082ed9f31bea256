// SPDX-License-Identifier: MIT
// Sends requests to the broker: publishes within its limits, and dummy requests that serve as
// pings.
#ifndef TRANSPORTS_MQTT_PUBLISH_H
#define TRANSPORTS_MQTT_PUBLISH_H

#include "mqtt_state.h"

// Wakes the worker at the end of this loop iteration. Call after every request to the worker.
void mqtt_publish_schedule_flush(struct actor_transport *transport);

// Returns the overhead of a QoS 1 PUBLISH in bytes: lengths, topic, packet identifier and
// properties.
size_t mqtt_publish_overhead_bytes(const struct actor_transport *transport, size_t topic_len,
                                   unsigned expiry_s);

// Returns whether a PUBLISH with `len` payload bytes fits the broker's size limit. Logs a
// rate-limited warning if not.
bool mqtt_publish_fits(struct actor_transport *transport, const char *topic, size_t len,
                       unsigned expiry_s);

// Publishes within the broker's limits, clearing the retain flag if the broker does not support it.
// Returns 0, 1 if an older queued message was dropped to make room, or a negative errno.
int mqtt_publish(struct actor_transport *transport, const char *topic, const void *bytes,
                 size_t len, struct mqtt_publish_options publish_options);

// Returns whether so many groups are joined that the transport should reduce its work per packet.
// Group packets then use QoS 0, confirmed only by the broker echoing them back, and the event loop
// collects events in batches.
bool mqtt_has_many_groups(const struct actor_transport *transport);

// Sends a dummy request of the given type as a ping. The broker's response shows that the
// connection works (rule J3).
void mqtt_publish_noop(struct actor_transport *transport, enum noop_type noop_type);

// Switches to the next type of no-op request.
void mqtt_publish_next_noop_type(struct actor_transport *transport);

// Returns whether `topic` is the topic of the no-op requests.
bool mqtt_is_noop_topic(const char *topic);

#endif
