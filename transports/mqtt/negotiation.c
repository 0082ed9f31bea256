// SPDX-License-Identifier: MIT
#include "negotiation.h"
#include "base/util/time_units.h"

#include <MQTTReasonCodes.h>
#include <stdio.h>

// The first reconnect after this interval requests all features again, to detect a broker upgrade.
#define RENEGOTIATE_NS (600 * NS_PER_S)
// A broker that takes longer than this to accept a connect is considered overloaded. Its earlier
// unanswered connects then do not show that it lacks MQTT 5.
#define LATE_NS NS_PER_S

enum {
    TIMEOUT_FIRST_S = 3, // initial connect timeout; Paho checks timeouts only every 3 s
    TIMEOUT_MAX_S = 24,  // maximum connect timeout, for a broker flooded with connects
    SUSPECT_WILL = 4,    // unanswered connects (two per MQTT version) before trying without a will
    // The number of unanswered connects before falling back to MQTT 3.1.1, if MQTT 5 has worked
    // before. A single one is not enough, because the broker may just be hung.
    SUSPECT_VERSION5 = 3
};

void mqtt_negotiation_init(struct mqtt_negotiation *negotiation, int keepalive_s)
{
    *negotiation = (struct mqtt_negotiation){
        .connect_params = {.version = MQTT_5,
                           .retains = true,
                           .qos = 1,
                           .keepalive_s = keepalive_s},
        .expects_will = true,
        .packet_max = SIZE_MAX,
        .logged_version = MQTT_5,
    };
}

void mqtt_negotiation_set_plain(struct mqtt_negotiation *negotiation, bool has_will)
{
    negotiation->connect_params.retains = false;
    negotiation->wants_no_will = negotiation->is_will_logged = !has_will;
}

void mqtt_negotiation_follow(struct mqtt_negotiation *negotiation,
                             const struct mqtt_negotiation *first)
{
    negotiation->is_second = true;
    negotiation->connect_params.version = first->connect_params.version;
    negotiation->logged_version = first->connect_params.version; // the first connection logs it
    negotiation->connect_params.keepalive_s = first->connect_params.keepalive_s;
    negotiation->refuses_retained |= first->refuses_retained;
    negotiation->v5_requested_ns = INT64_MAX; // the first connection looks for an upgrade
}

void mqtt_negotiation_begin(struct mqtt_negotiation *negotiation, int64_t now_ns)
{
    if (negotiation->unanswered == 0) {
        negotiation->connect_params.timeout_s = TIMEOUT_FIRST_S;
    }
    if (negotiation->is_busy) {
        negotiation->connect_params.version = MQTT_5;
        negotiation->connect_params.will = MQTT_WILL_EMPTY;
        negotiation->is_busy = false;
    }
    if (negotiation->unanswered == 0 && now_ns - negotiation->v5_requested_ns > RENEGOTIATE_NS) {
        negotiation->connect_params.version = MQTT_5;
        negotiation->refuses_retained = false;
        negotiation->packet_max = SIZE_MAX;
    }
    if (negotiation->connect_params.version == MQTT_5) {
        negotiation->v5_requested_ns = now_ns;
    }
    if (negotiation->wants_no_will) {
        negotiation->connect_params.will = MQTT_WILL_NONE;
    }
}

bool mqtt_negotiation_shorten_keepalive(struct mqtt_negotiation *negotiation, int keepalive_s)
{
    bool is_shorter = keepalive_s > 0 && keepalive_s < negotiation->connect_params.keepalive_s;
    if (is_shorter) {
        negotiation->connect_params.keepalive_s = keepalive_s;
    }
    return is_shorter;
}

bool mqtt_is_version_refusal(int reason)
{
    return reason == 1 || reason == MQTTREASONCODE_UNSUPPORTED_PROTOCOL_VERSION;
}

bool mqtt_is_login_refusal(int reason)
{
    return reason == 4 || reason == 5 || reason == MQTTREASONCODE_BAD_USER_NAME_OR_PASSWORD ||
           reason == MQTTREASONCODE_NOT_AUTHORIZED;
}

bool mqtt_is_server_refusal(int reason)
{
    return reason == 3 || reason == MQTTREASONCODE_SERVER_UNAVAILABLE ||
           reason == MQTTREASONCODE_SERVER_BUSY || reason == MQTTREASONCODE_USE_ANOTHER_SERVER ||
           reason == MQTTREASONCODE_SERVER_MOVED;
}

// A quota may still count the connection that was just lost.
bool mqtt_is_transient_refusal(int reason)
{
    return mqtt_is_server_refusal(reason) || reason == MQTTREASONCODE_CONNECTION_RATE_EXCEEDED ||
           reason == MQTTREASONCODE_QUOTA_EXCEEDED;
}

// Returns whether the reason code says that the broker rejects the contents of the CONNECT packet.
// MQTT 3.1.1 defines no such code.
static bool is_about_packet(int reason)
{
    switch (reason) {
    case MQTTREASONCODE_UNSPECIFIED_ERROR:
    case MQTTREASONCODE_MALFORMED_PACKET:
    case MQTTREASONCODE_PROTOCOL_ERROR:
    case MQTTREASONCODE_IMPLEMENTATION_SPECIFIC_ERROR:
    case MQTTREASONCODE_TOPIC_NAME_INVALID:
    case MQTTREASONCODE_PACKET_TOO_LARGE:
    case MQTTREASONCODE_PAYLOAD_FORMAT_INVALID:
    case MQTTREASONCODE_RETAIN_NOT_SUPPORTED:
    case MQTTREASONCODE_QOS_NOT_SUPPORTED:
        return true;
    default:
        return reason > 5 && reason < MQTTREASONCODE_UNSPECIFIED_ERROR;
    }
}

// A second connection cannot change its version. It retries quickly once, because the first may be
// falling back at the same time, and then fails like a connection that has tried both versions.
static const char *fall_back_to_3_1_1(struct mqtt_negotiation *negotiation, const char *message)
{
    if (!negotiation->is_second) {
        negotiation->connect_params.version = MQTT_3_1_1;
        return message;
    }
    // A trial ends at its first failure, or else after a few seconds, so it keeps retrying.
    if (negotiation->has_awaited_fallback && !negotiation->is_trial) {
        return NULL;
    }
    negotiation->has_awaited_fallback = true;
    return "";
}

static const char *change_version(struct mqtt_negotiation *negotiation)
{
    if (negotiation->connect_params.version == MQTT_5) {
        negotiation->lacks_v5 = true;
        return fall_back_to_3_1_1(negotiation, "the broker refuses MQTT 5; trying MQTT 3.1.1");
    }
    negotiation->connect_params.version = MQTT_5;
    return NULL;
}

// Handles a connect without a response. Some brokers close the connection or stay silent when the
// version or the will is unsupported, and so do servers that are not brokers. All combinations are
// therefore tried in turn.
static const char *fall_back_after_silence(struct mqtt_negotiation *negotiation)
{
    struct mqtt_connect_params *connect_params = &negotiation->connect_params;
    negotiation->unanswered++;
    if (negotiation->has_v5_worked && negotiation->unanswered < SUSPECT_VERSION5) {
        return NULL;
    }
    if (connect_params->version == MQTT_5) {
        // In an outage behind a proxy, the versions alternate, and either may be the first to work.
        negotiation->lacks_v5 = !negotiation->has_v5_worked && negotiation->unanswered == 1;
        const char *message = "the broker does not answer MQTT 5; trying MQTT 3.1.1";
        return fall_back_to_3_1_1(negotiation, negotiation->lacks_v5 ? message : "");
    }
    connect_params->version = MQTT_5;
    if (negotiation->unanswered >= SUSPECT_WILL) {
        connect_params->will =
            connect_params->will == MQTT_WILL_NONE ? MQTT_WILL_EMPTY : MQTT_WILL_NONE;
        negotiation->suspects_will = true;
    }
    return NULL;
}

// Doubles the timeout only when MQTT 5 is retried, so that the first fallback to 3.1.1 comes
// quickly. A second connection never falls back, so each of its attempts is a retry.
static void extend_timeout(struct mqtt_negotiation *negotiation)
{
    struct mqtt_connect_params *connect_params = &negotiation->connect_params;
    int more_s = 2 * connect_params->timeout_s;
    if (connect_params->version == MQTT_5 || negotiation->is_second) {
        connect_params->timeout_s = more_s < TIMEOUT_MAX_S ? more_s : TIMEOUT_MAX_S;
    }
}

static const char *change_will(struct mqtt_negotiation *negotiation, int reason)
{
    struct mqtt_connect_params *connect_params = &negotiation->connect_params;
    if (reason == MQTTREASONCODE_RETAIN_NOT_SUPPORTED && connect_params->retains) {
        connect_params->retains = false;
        return "the broker does not support retained messages; trying a will that is not retained";
    }
    if (reason == MQTTREASONCODE_QOS_NOT_SUPPORTED && connect_params->qos > 0) {
        connect_params->qos = 0;
        return "the broker does not support QoS 1; trying a will with QoS 0";
    }
    switch (connect_params->will) {
    case MQTT_WILL_EMPTY:
        connect_params->will = MQTT_WILL_BYTE;
        return "the broker may reject an empty will; trying a one-byte will";
    case MQTT_WILL_BYTE:
        connect_params->will = MQTT_WILL_NONE;
        return "the broker may reject any will; trying without a will";
    case MQTT_WILL_NONE:
        break;
    }
    // The broker refused the connect even without a will, so restore the default will.
    connect_params->will = MQTT_WILL_EMPTY;
    return NULL;
}

// Retries a refused login without a will: some brokers refuse the login if the user may not publish
// to the will's topic. This is tried only once, because the broker may count failed logins.
static const char *retry_login_without_will(struct mqtt_negotiation *negotiation)
{
    enum mqtt_will *will = &negotiation->connect_params.will;
    if (!negotiation->is_login_refused && *will != MQTT_WILL_NONE) {
        negotiation->is_login_refused = true;
        *will = MQTT_WILL_NONE;
        return "the broker refuses the login or the will; trying without a will";
    }
    *will = MQTT_WILL_EMPTY;
    return NULL;
}

const char *mqtt_negotiation_refused(struct mqtt_negotiation *negotiation, int reason)
{
    if (reason == 0) {
        const char *next = fall_back_after_silence(negotiation);
        extend_timeout(negotiation);
        return next;
    }
    negotiation->unanswered = 0;
    // Only MQTT 5 has these codes. They lead to the name's next address, whose silence must not
    // cause a fallback.
    negotiation->has_v5_worked |=
        mqtt_is_server_refusal(reason) && reason >= MQTTREASONCODE_UNSPECIFIED_ERROR;
    return mqtt_is_version_refusal(reason) ? change_version(negotiation)
           : mqtt_is_login_refusal(reason) ? retry_login_without_will(negotiation)
           : is_about_packet(reason)       ? change_will(negotiation, reason)
                                           : NULL;
}

void mqtt_negotiation_unreachable(struct mqtt_negotiation *negotiation)
{
    if (negotiation->unanswered > 0) {
        negotiation->unanswered = 0;
        negotiation->connect_params.version = MQTT_5;
    }
}

bool mqtt_negotiation_restore_will(struct mqtt_negotiation *negotiation)
{
    bool was_expected = negotiation->expects_will && !negotiation->wants_no_will;
    bool has_will = negotiation->connect_params.will != MQTT_WILL_NONE;
    negotiation->expects_will = has_will;
    if (has_will || !was_expected || !negotiation->suspects_will) {
        return false;
    }
    negotiation->connect_params.will = MQTT_WILL_EMPTY;
    return true;
}

static const char *describe_version(const struct mqtt_negotiation *negotiation)
{
    if (negotiation->connect_params.version == MQTT_5) {
        return "the broker speaks MQTT 5";
    }
    if (negotiation->is_busy) {
        return "the broker is busy, and answered the MQTT 3.1.1 attempt before the MQTT 5 attempt";
    }
    return negotiation->lacks_v5
               ? "the broker supports MQTT 3.1.1 but not MQTT 5"
               : "connected with MQTT 3.1.1, after several attempts without a response";
}

void mqtt_negotiation_accepted(struct mqtt_negotiation *negotiation, int64_t took_ns, char *text,
                               size_t size)
{
    negotiation->is_busy = negotiation->unanswered > 0 && took_ns > LATE_NS;
    enum mqtt_version version = negotiation->connect_params.version;
    bool has_no_will = negotiation->connect_params.will == MQTT_WILL_NONE;
    const char *version_text =
        version == negotiation->logged_version ? "" : describe_version(negotiation);
    const char *will =
        has_no_will && !negotiation->is_will_logged
            ? "the broker accepts no will: other nodes detect a crash of this node only by timeout"
            : "";
    snprintf(text, size, "%s%s%s", version_text, *version_text != '\0' && *will != '\0' ? "; " : "",
             will);
    negotiation->logged_version = version;
    negotiation->has_v5_worked |= version == MQTT_5;
    negotiation->is_downgraded &= version == MQTT_5;
    negotiation->is_will_logged = has_no_will;
    negotiation->is_login_refused = negotiation->has_awaited_fallback = false;
    negotiation->suspects_will = false;
    negotiation->unanswered = 0;
}

bool mqtt_negotiation_downgrade(struct mqtt_negotiation *negotiation)
{
    if (negotiation->connect_params.version != MQTT_5 || negotiation->is_downgraded) {
        return false;
    }
    negotiation->connect_params.version = negotiation->logged_version = MQTT_3_1_1;
    negotiation->is_downgraded = true;
    negotiation->is_busy = false;
    return true;
}

bool mqtt_negotiation_learn_limit(struct mqtt_negotiation *negotiation, int reason, size_t bytes)
{
    if (reason == MQTTREASONCODE_RETAIN_NOT_SUPPORTED && !negotiation->refuses_retained) {
        negotiation->refuses_retained = true;
        return true;
    }
    if (reason == MQTTREASONCODE_PACKET_TOO_LARGE && bytes > 0 &&
        bytes <= negotiation->packet_max) {
        negotiation->packet_max = bytes / 2; // halving finds a size that fits within a few attempts
        return true;
    }
    return false;
}

void mqtt_negotiation_merge_limits(const struct mqtt_negotiation *negotiation,
                                   struct mqtt_limits *limits)
{
    limits->retains &= !negotiation->refuses_retained;
    if (negotiation->packet_max < limits->packet_max) {
        limits->packet_max = negotiation->packet_max;
    }
}

// --- Error messages ------------------------------------------------------------------------------

const char *mqtt_reason_name(int reason)
{
    const char *name = MQTTReasonCode_toString((enum MQTTReasonCodes)reason);
    return name != NULL ? name : "unknown reason";
}

void mqtt_describe_refusal(int reason, const char *user, char *text, size_t size)
{
    // A broker that admits only some client identifiers may give the same code as for a login.
    if (mqtt_is_login_refusal(reason) && user != NULL) {
        snprintf(text, size,
                 "the broker refuses the user \"%s\" or the password, or the client identifier",
                 user);
    } else if (mqtt_is_login_refusal(reason)) {
        snprintf(text, size,
                 "the broker requires a user name and password, or another client identifier");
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
        snprintf(text, size, "the broker does not acknowledge requests");
    } else if (code == MQTT_NOT_READ) {
        snprintf(text, size,
                 "this program hung for longer than the keepalive, so its connection was closed");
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
                 "another client connects with the same identifier (%s), or with the same user if "
                 "the broker uses the user name as the identifier",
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
                 "duplicate client ID (%s) or user, forbidden topic, oversized packet, or another "
                 "broker limit",
                 client_id);
    }
}
