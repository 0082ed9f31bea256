// SPDX-License-Identifier: MIT
// Echo check: verifies that this node receives as well as sends (J1, J3).
//
// A broker acknowledges subscriptions and publishes even if its ACL lets the user write but not
// read. Every packet that this node sends to a group must therefore be echoed: a probe packet (the
// "greeting") before the link is up, and all packets afterwards. Echoes are not passed to the host.
#ifndef TRANSPORTS_MQTT_HEARING_H
#define TRANSPORTS_MQTT_HEARING_H

#include "mqtt_state.h"

// Schedules a check for missing echoes and unconfirmed subscriptions within a second.
void mqtt_hearing_watch(struct actor_transport *transport);

// Publishes a packet and expects its echo. The check timer does not fire if the echo arrives in
// time.
int mqtt_hearing_publish(struct actor_transport *transport, struct topic *topic, const void *bytes,
                         size_t len, struct mqtt_manner manner);

// Returns the send time of the oldest packet without an echo, over all topics, or INT64_MAX.
int64_t mqtt_hearing_missing_ns(const struct actor_transport *transport);

// Sends a probe on a newly subscribed topic. A host callback may leave the group or close the
// transport.
void mqtt_hearing_greet(struct actor_transport *transport, struct topic *topic);

// Defers the probe by a random delay. When many nodes start at once, another node's packet verifies
// reception just as well.
void mqtt_hearing_listen_first(struct actor_transport *transport, struct topic *topic);

// Reports an acknowledgement to the host if the link is up.
void mqtt_hearing_prove(struct actor_transport *transport, int64_t sent_ns);

// Handles an echo, which verifies both directions of the link (J3). A host callback may leave the
// group or close the transport.
void mqtt_hearing_take_echo(struct actor_transport *transport, struct topic *topic,
                            int64_t sent_ns);

#endif
