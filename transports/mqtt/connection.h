// SPDX-License-Identifier: MIT
// The state machine of the connection: attempts, their back-off, and telling the host of up and
// down.
#ifndef TRANSPORTS_MQTT_CONNECTION_H
#define TRANSPORTS_MQTT_CONNECTION_H

#include "state.h"

// Enters a state, which ends after `timeout_ms`; 0: it has no timeout.
void mqtt_connection_set_state(struct actor_transport *transport, enum state state,
                               uint64_t timeout_ms);

// Begins an attempt. There must be no connection.
void mqtt_connection_start(struct actor_transport *transport);

// Notes whether a topic brings packets, and counts the topics that do not.
void mqtt_connection_set_hears(struct actor_transport *transport, struct topic *topic, bool hears);

// Hangs up, tells the host why, and tries again after about `delay_ms`.
void mqtt_connection_go_waiting(struct actor_transport *transport, uint64_t delay_ms,
                                const char *reason);

// Tells the host that the link is down, since this topic brings nothing back.
void mqtt_connection_go_deaf(struct actor_transport *transport, const struct topic *topic);

// Tells the host that the link is up, once every topic has brought a packet.
void mqtt_connection_go_up_when_heard(struct actor_transport *transport);

// Whether the topics are subscribed, or are being subscribed.
bool mqtt_is_connected(const struct actor_transport *transport);

// Takes the outcome of an attempt, or the end of a connection.
void mqtt_connection_accepted(struct actor_transport *transport, const struct mqtt_item *item);
void mqtt_connection_failed(struct actor_transport *transport, const struct mqtt_item *item);
void mqtt_connection_lost(struct actor_transport *transport, const struct mqtt_item *item);

// Finds a group's topic by its whole text; NULL: the topic is of no group.
struct topic *mqtt_find_topic(const struct actor_transport *transport, const char *text);

#endif
