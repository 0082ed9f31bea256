// SPDX-License-Identifier: MIT
// Handles events from the MQTT worker thread: broker responses and incoming messages.
#ifndef TRANSPORTS_MQTT_INCOMING_H
#define TRANSPORTS_MQTT_INCOMING_H

#include "mqtt_state.h"

// Handles one item; the caller keeps ownership. A host callback may leave a group or close the
// transport.
void mqtt_incoming_handle(struct actor_transport *transport, const struct mqtt_item *item);

#endif
