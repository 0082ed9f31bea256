// SPDX-License-Identifier: MIT
#include "words.h"
#include "paho_item.h"

#include <MQTTReasonCodes.h>
#include <stdio.h>

const char *mqtt_reason_name(int reason)
{
    const char *name = MQTTReasonCode_toString((enum MQTTReasonCodes)reason);
    return name != NULL ? name : "unknown reason";
}

void mqtt_describe_refusal(int reason, const char *user, char *text, size_t size)
{
    if (mqtt_is_login_refusal(reason) && user != NULL) {
        snprintf(text, size, "the broker refuses the user \"%s\" or the password", user);
    } else if (mqtt_is_login_refusal(reason)) {
        snprintf(text, size, "the broker wants a user and a password");
    } else if (mqtt_is_version_refusal(reason)) {
        snprintf(text, size, "the broker speaks neither MQTT 5 nor 3.1.1");
    } else if (reason == 2 || reason == MQTTREASONCODE_CLIENT_IDENTIFIER_NOT_VALID) {
        snprintf(text, size, "the broker does not accept the client identifier");
    } else if (reason == 3) {
        snprintf(text, size, "the broker is not available");
    } else {
        snprintf(text, size, "the broker refuses the connection: %s", mqtt_reason_name(reason));
    }
}

void mqtt_describe_loss(int code, char *text, size_t size)
{
    if (code == MQTT_SILENT) {
        snprintf(text, size, "the broker does not answer what is asked of it");
    } else if (code == MQTT_NOT_READ) {
        snprintf(text, size,
                 "this program hung for longer than the keepalive -> its connection was ended");
    } else if (code > 0) {
        snprintf(text, size, "disconnected by the broker: %s", mqtt_reason_name(code));
    } else {
        snprintf(text, size, "the connection to the broker is lost");
    }
}

void mqtt_describe_cause(int code, const char *client_id, char *text, size_t size)
{
    switch (code) {
    case MQTTREASONCODE_SESSION_TAKEN_OVER:
        snprintf(text, size,
                 "another client connects with the same identifier (%s), or with the same user "
                 "where the broker takes that for the identifier",
                 client_id);
        break;
    case MQTTREASONCODE_PACKET_TOO_LARGE:
        snprintf(text, size, "a packet is too large for the broker");
        break;
    case MQTTREASONCODE_RECEIVE_MAXIMUM_EXCEEDED:
    case MQTTREASONCODE_MESSAGE_RATE_TOO_HIGH:
    case MQTTREASONCODE_QUOTA_EXCEEDED:
        snprintf(text, size, "a limit of the broker is reached (%s)", mqtt_reason_name(code));
        break;
    default:
        snprintf(text, size,
                 "another client with the same identifier (%s) or user, a topic that is not "
                 "allowed, a packet that is too large, or another limit of the broker",
                 client_id);
    }
}
