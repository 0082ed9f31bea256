// SPDX-License-Identifier: MIT
// Echo check: verifies that this node receives as well as sends (PROTOCOL.md J1, J3).
//
// A broker acknowledges subscriptions and publishes even if its ACL lets the user write but not
// read. Every packet that this node sends to a group must therefore be echoed: a probe packet (the
// "greeting") before the link is up, and all packets afterwards. Echoes are not passed to the host.
#ifndef TRANSPORTS_MQTT_ECHO_CHECK_H
#define TRANSPORTS_MQTT_ECHO_CHECK_H

#include "mqtt_state.h"

// Schedules a check for missing echoes and unconfirmed subscriptions within a second.
void mqtt_echo_check_schedule(struct actor_transport *transport);

// Publishes a packet and expects its echo. The check timer does not fire if the echo arrives in
// time.
int mqtt_echo_check_publish(struct actor_transport *transport, struct topic *topic,
                            const void *bytes, size_t len,
                            struct mqtt_publish_options publish_options);

// Returns the send time of the oldest packet without an echo, over all topics, or INT64_MAX.
int64_t mqtt_echo_check_missing_ns(const struct actor_transport *transport);

// Sends a probe on a newly subscribed topic. A host callback may leave the group or close the
// transport.
void mqtt_echo_check_probe(struct actor_transport *transport, struct topic *topic);

// Defers the probe by a random delay. When many nodes start at once, another node's packet verifies
// reception just as well.
void mqtt_echo_check_defer_probe(struct actor_transport *transport, struct topic *topic);

// Reports an acknowledgement to the host if the link is up.
void mqtt_echo_check_report_ack(struct actor_transport *transport, int64_t sent_ns);

// Handles an echo, which verifies both directions of the link (PROTOCOL.md J3). A host callback may
// leave the group or close the transport.
void mqtt_echo_check_on_echo(struct actor_transport *transport, struct topic *topic,
                             int64_t sent_ns);

#endif
