// SPDX-License-Identifier: MIT
// Finds out whether this node hears (J1, J3).
//
// A broker confirms a subscription, and what is published, also where its rules let a user write
// and not read. So all that this node sends to a group has to come back: a greeting before the
// link is up, and everything after it. The host hears nothing of that.
#ifndef TRANSPORTS_MQTT_HEARING_H
#define TRANSPORTS_MQTT_HEARING_H

#include "state.h"

// Looks for missing packets and subscriptions within a second.
void mqtt_hearing_watch(struct actor_transport *transport);

// Expects this packet back. Nobody is woken for it when it comes in time.
int mqtt_hearing_publish(struct actor_transport *transport, struct topic *topic, const void *bytes,
                         size_t len, struct mqtt_manner manner);

// Returns when the oldest missing packet of all topics was sent, or INT64_MAX.
int64_t mqtt_hearing_missing_ns(const struct actor_transport *transport);

// Greets on a topic that was just subscribed. The host may leave it, or close.
void mqtt_hearing_greet(struct actor_transport *transport, struct topic *topic);

// Where many come at once, what another says shows as well that the topic can be heard.
void mqtt_hearing_listen_first(struct actor_transport *transport, struct topic *topic);

// Tells the host of a proof, while the link is up.
void mqtt_hearing_prove(struct actor_transport *transport, int64_t sent_ns);

// J3: a packet that has come back proves both ways. The host may leave or close in there.
void mqtt_hearing_take_echo(struct actor_transport *transport, struct topic *topic,
                            int64_t sent_ns);

#endif
