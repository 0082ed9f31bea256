// SPDX-License-Identifier: MIT
// Error messages that describe a broker's behaviour to the operator.
#ifndef TRANSPORTS_MQTT_WORDS_H
#define TRANSPORTS_MQTT_WORDS_H

#include <stddef.h>

// Returns the name of an MQTT reason code.
const char *mqtt_reason_name(int reason);

// Describes a refused connect. `user` is the login name, or NULL.
void mqtt_describe_refusal(int reason, const char *user, char *text, size_t size);

// Describes a lost connection, given the worker's code.
void mqtt_describe_loss(int code, char *text, size_t size);

// Describes the likely cause of repeated disconnects.
void mqtt_describe_cause(int code, const char *client_id, char *text, size_t size);

#endif
