// SPDX-License-Identifier: MIT
// Echo check: verifies that this node receives as well as sends (rules J1, J3).
//
// A broker acknowledges subscriptions and publishes even if its ACL lets the user write but not
// read. The transport therefore requires the broker to send every group packet back to this node
// (an "echo"): first a test packet (a "probe") before the link is up, then all later packets.
// Echoes are not passed to the host.
#ifndef TRANSPORTS_MQTT_ECHO_CHECK_H
#define TRANSPORTS_MQTT_ECHO_CHECK_H

#include "mqtt_state.h"

// Starts a one-second timer, unless it is running, that checks for missing echoes and unconfirmed
// subscriptions.
void mqtt_echo_check_schedule(struct actor_transport *transport);

// Publishes a packet, and starts a timer that checks whether the broker sends the packet back to
// this node.
int mqtt_echo_check_publish(struct actor_transport *transport, struct topic *topic,
                            const void *bytes, size_t len,
                            struct mqtt_publish_options publish_options);

// Returns the send time of the oldest packet, on any topic, that the broker has not yet sent back
// to this node, or INT64_MAX.
int64_t mqtt_echo_check_missing_ns(const struct actor_transport *transport);

// Publishes a test packet on a newly subscribed topic. If the broker sends it back, the
// subscription works. A host callback may leave the group or close the transport during this call.
void mqtt_echo_check_probe(struct actor_transport *transport, struct topic *topic);

// Sends the topic's test packet after a random delay of up to `max_ms`, and at most a second. When
// many nodes start at once, a packet from another node may arrive first and make the test
// unnecessary.
void mqtt_echo_check_defer_probe(struct actor_transport *transport, struct topic *topic,
                                 uint64_t max_ms);

// Reports to the host that the packet sent at `sent_ns` was acknowledged. Does nothing unless the
// link is up.
void mqtt_echo_check_report_ack(struct actor_transport *transport, int64_t sent_ns);

// Handles one of this node's own packets coming back from the broker, which shows that both sending
// and receiving work (rule J3). A host callback may leave the group or close the transport.
void mqtt_echo_check_on_echo(struct actor_transport *transport, struct topic *topic,
                             int64_t sent_ns);

// Handles the broker's refusal of a packet for its load or a quota. Returns true if the packet only
// counts as lost, and false if the broker has refused the test packet after it too.
bool mqtt_echo_check_throttled(struct actor_transport *transport, struct topic *topic,
                               int64_t sent_ns);

#endif
