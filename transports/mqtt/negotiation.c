// SPDX-License-Identifier: MIT
#include "negotiation.h"

#include <MQTTReasonCodes.h>
#include <stdio.h>

// The first reconnect after this interval requests all features again, to detect a broker upgrade.
#define ASK_AGAIN_NS (600 * INT64_C(1000000000))
// A broker that responds more slowly is overloaded, so its earlier silence says little about the
// versions that it supports.
#define LATE_NS INT64_C(1000000000)

enum {
    PATIENCE_FIRST_S = 3, // Paho checks every 3 s
    PATIENCE_LAST_S = 24, // for a broker flooded with connects
    SUSPECT_WILL = 4,     // unanswered connects, two per version, before dropping the will
    // Unanswered connects before leaving MQTT 5 if it has worked before: a hung broker is silent
    // too.
    SUSPECT_VERSION5 = 3
};

void mqtt_offer_init(struct mqtt_offer *offer, int keepalive_s)
{
    *offer = (struct mqtt_offer){
        .terms = {.version = MQTT_5, .retains = true, .qos = 1, .keepalive_s = keepalive_s},
        .packet_max = SIZE_MAX,
        .told = MQTT_5,
    };
}

void mqtt_offer_begin(struct mqtt_offer *offer, int64_t now_ns)
{
    if (offer->unanswered == 0) {
        offer->terms.patience_s = PATIENCE_FIRST_S;
    }
    if (offer->is_busy) {
        offer->terms.version = MQTT_5;
        offer->terms.will = MQTT_WILL_EMPTY;
        offer->is_busy = false;
    }
    if (offer->unanswered == 0 && now_ns - offer->asked5_ns > ASK_AGAIN_NS) {
        offer->terms.version = MQTT_5;
        offer->refuses_retained = false;
        offer->packet_max = SIZE_MAX;
    }
    if (offer->terms.version == MQTT_5) {
        offer->asked5_ns = now_ns;
    }
}

bool mqtt_offer_shorten(struct mqtt_offer *offer, int keepalive_s)
{
    bool is_shorter = keepalive_s > 0 && keepalive_s < offer->terms.keepalive_s;
    if (is_shorter) {
        offer->terms.keepalive_s = keepalive_s;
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

// Reason codes with which brokers reject the contents of a CONNECT. MQTT 3.1.1 defines none.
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

static const char *change_version(struct mqtt_offer *offer)
{
    if (offer->terms.version == MQTT_5) {
        offer->terms.version = MQTT_3_1_1;
        return "the broker refuses MQTT 5 -> trying MQTT 3.1.1";
    }
    offer->terms.version = MQTT_5;
    return NULL;
}

// Handles a connect without a response. Some brokers close the connection or stay silent when the
// version or the will is unsupported, and so do servers that are not brokers. All combinations are
// therefore tried in turn.
static const char *change_silently(struct mqtt_offer *offer)
{
    struct mqtt_terms *terms = &offer->terms;
    offer->unanswered++;
    if (offer->has_spoken5 && offer->unanswered < SUSPECT_VERSION5) {
        return NULL;
    }
    if (terms->version == MQTT_5) {
        bool is_news = !offer->has_spoken5 && offer->unanswered == 1;
        terms->version = MQTT_3_1_1;
        return is_news ? "the broker does not answer MQTT 5 -> trying MQTT 3.1.1" : "";
    }
    terms->version = MQTT_5;
    if (offer->unanswered >= SUSPECT_WILL) {
        terms->will = terms->will == MQTT_WILL_NONE ? MQTT_WILL_EMPTY : MQTT_WILL_NONE;
    }
    return NULL;
}

// Doubles the timeout only when MQTT 5 is retried, so that the first fallback to 3.1.1 comes
// quickly.
static void be_patient(struct mqtt_terms *terms)
{
    int more_s = 2 * terms->patience_s;
    if (terms->version == MQTT_5) {
        terms->patience_s = more_s < PATIENCE_LAST_S ? more_s : PATIENCE_LAST_S;
    }
}

static const char *change_will(struct mqtt_offer *offer, int reason)
{
    struct mqtt_terms *terms = &offer->terms;
    if (reason == MQTTREASONCODE_RETAIN_NOT_SUPPORTED && terms->retains) {
        terms->retains = false;
        return "the broker keeps no messages -> trying a will that is not retained";
    }
    if (reason == MQTTREASONCODE_QOS_NOT_SUPPORTED && terms->qos > 0) {
        terms->qos = 0;
        return "the broker confirms no messages -> trying a will of QoS 0";
    }
    switch (terms->will) {
    case MQTT_WILL_EMPTY:
        terms->will = MQTT_WILL_BYTE;
        return "the broker may not like an empty will -> trying one of one byte";
    case MQTT_WILL_BYTE:
        terms->will = MQTT_WILL_NONE;
        return "the broker may not like a will -> trying without";
    case MQTT_WILL_NONE:
        break;
    }
    terms->will = MQTT_WILL_EMPTY; // the will was not the cause
    return NULL;
}

// Some brokers refuse the login if the user may not publish to the will topic. The fallback is
// tried only once, because the broker may count failed logins.
static const char *doubt_login(struct mqtt_offer *offer)
{
    enum mqtt_will *will = &offer->terms.will;
    if (!offer->is_login_refused && *will != MQTT_WILL_NONE) {
        offer->is_login_refused = true;
        *will = MQTT_WILL_NONE;
        return "the broker refuses the login, or the will -> trying without a will";
    }
    *will = MQTT_WILL_EMPTY;
    return NULL;
}

const char *mqtt_offer_refused(struct mqtt_offer *offer, int reason)
{
    if (reason == 0) {
        const char *next = change_silently(offer);
        be_patient(&offer->terms);
        return next;
    }
    offer->unanswered = 0;
    return mqtt_is_version_refusal(reason) ? change_version(offer)
           : mqtt_is_login_refusal(reason) ? doubt_login(offer)
           : is_about_packet(reason)       ? change_will(offer, reason)
                                           : NULL;
}

void mqtt_offer_unreached(struct mqtt_offer *offer)
{
    if (offer->unanswered > 0) {
        offer->unanswered = 0;
        offer->terms.version = MQTT_5;
    }
}

void mqtt_offer_taken(struct mqtt_offer *offer, int64_t took_ns, char *text, size_t size)
{
    offer->is_busy = offer->unanswered > 0 && took_ns > LATE_NS;
    enum mqtt_version version = offer->terms.version;
    bool has_no_will = offer->terms.will == MQTT_WILL_NONE;
    const char *spoken = version == offer->told ? ""
                         : version == MQTT_5    ? "the broker speaks MQTT 5"
                         : offer->is_busy ? "the broker is busy, and has answered MQTT 3.1.1 first"
                                          : "the broker speaks MQTT 3.1.1, and not 5";
    const char *will = has_no_will && !offer->is_will_told
                           ? "the broker takes no will: when this node has died the others notice "
                             "by its silence alone"
                           : "";
    snprintf(text, size, "%s%s%s", spoken, *spoken != '\0' && *will != '\0' ? "; " : "", will);
    offer->told = version;
    offer->has_spoken5 |= version == MQTT_5;
    offer->has_left5 &= version == MQTT_5;
    offer->is_will_told = has_no_will;
    offer->is_login_refused = false;
    offer->unanswered = 0;
}

bool mqtt_offer_leave5(struct mqtt_offer *offer)
{
    if (offer->terms.version != MQTT_5 || offer->has_left5) {
        return false;
    }
    offer->terms.version = offer->told = MQTT_3_1_1;
    offer->has_left5 = true;
    offer->is_busy = false;
    return true;
}

bool mqtt_offer_learn(struct mqtt_offer *offer, int reason, size_t bytes)
{
    if (reason == MQTTREASONCODE_RETAIN_NOT_SUPPORTED && !offer->refuses_retained) {
        offer->refuses_retained = true;
        return true;
    }
    if (reason == MQTTREASONCODE_PACKET_TOO_LARGE && bytes > 0 && bytes <= offer->packet_max) {
        offer->packet_max = bytes / 2; // halving converges in a few attempts
        return true;
    }
    return false;
}

void mqtt_offer_limit(const struct mqtt_offer *offer, struct mqtt_limits *limits)
{
    limits->retains &= !offer->refuses_retained;
    if (offer->packet_max < limits->packet_max) {
        limits->packet_max = offer->packet_max;
    }
}
