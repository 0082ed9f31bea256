// SPDX-License-Identifier: MIT
// The connection state machine: connect attempts, backoff, and up/down reports to the host.
#ifndef TRANSPORTS_MQTT_CONNECTION_H
#define TRANSPORTS_MQTT_CONNECTION_H

#include "mqtt_state.h"

// Enters a state with the given timeout; 0 means no timeout.
void mqtt_connection_set_state(struct actor_transport *transport, enum state state,
                               uint64_t timeout_ms);

// Starts a connect attempt. There must be no current connection.
void mqtt_connection_start(struct actor_transport *transport);

// These implement retry() and set_pace() of actor_transport_info.
void mqtt_connection_retry_now(struct actor_transport *transport, bool has_changed);
void mqtt_connection_set_pace(struct actor_transport *transport, bool is_metered, bool is_urgent);

// These implement limit_retries() and excuse_loss() of actor_plain_ops.
void mqtt_connection_limit_retries(struct actor_transport *transport, int64_t delay_ns);
void mqtt_connection_excuse_loss(struct actor_transport *transport);

// Records whether the subscription to `topic` is known to deliver messages, and updates the count
// of topics for which that is still unknown.
void mqtt_connection_set_verified(struct actor_transport *transport, struct topic *topic,
                                  bool is_verified);

// Disconnects, reports `reason` to the host and reconnects after `delay_ms`, with jitter.
void mqtt_connection_retry_later(struct actor_transport *transport, uint64_t delay_ms,
                                 const char *reason);

// Reports the link as down because the broker accepts this node's packets on `topic` but does not
// deliver them back.
void mqtt_connection_report_send_only(struct actor_transport *transport, const struct topic *topic);

// Reports the link as up once this node is known to receive messages on every subscribed topic.
void mqtt_connection_report_up_if_verified(struct actor_transport *transport);

// Returns whether the state is SUBSCRIBING or UP.
bool mqtt_is_connected(const struct actor_transport *transport);

// Event handlers for a successful connect, a failed connect and a lost connection.
void mqtt_connection_accepted(struct actor_transport *transport, const struct mqtt_item *item);
void mqtt_connection_failed(struct actor_transport *transport, const struct mqtt_item *item);
void mqtt_connection_lost(struct actor_transport *transport, const struct mqtt_item *item);

// Looks up a group by its full topic name. Returns NULL if no joined group has that topic.
struct topic *mqtt_find_topic(const struct actor_transport *transport, const char *text);

#endif
