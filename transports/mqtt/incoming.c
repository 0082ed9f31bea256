// SPDX-License-Identifier: MIT
#include "incoming.h"
#include "asyncactor/actor.h"
#include "base/os/clock.h"
#include "connection.h"
#include "echo_check.h"
#include "publish.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum {
    SLOW_MS = 50,      // a subscription that takes longer may have waited behind those of a crowd
    CROWD_PACKETS = 8, // packets of other nodes during the subscription that show a crowd
};

static bool is_crowded(const struct actor_transport *transport)
{
    return mqtt_presence_is_crowded(transport->presence) ||
           (transport->state == SUBSCRIBING && transport->early_packets >= CROWD_PACKETS);
}

// Handles the result of a subscribe request. Paho's own errors (negative codes) are ignored,
// because a "connection lost" event follows them.
static void on_subscribed(struct actor_transport *transport, const struct mqtt_item *item)
{
    struct topic *topic = mqtt_find_topic(transport, item->text);
    if (topic == NULL || item->code < 0 || transport->state == SEND_ONLY) {
        return;
    }
    if (item->code > 0) {
        char reason[HOST_REASON_MAX];
        snprintf(reason, sizeof reason, "the broker does not allow subscribing to %s (%s)",
                 item->text, mqtt_reason_name(item->code));
        mqtt_connection_retry_later(transport, RETRY_REFUSED_MS, reason);
        return;
    }
    uint64_t waited_ms = uv_now(transport->config.loop) - transport->connected_ms;
    if (transport->state == SUBSCRIBING && mqtt_has_role(transport)) {
        mqtt_echo_check_probe(transport, topic); // its lease would run out during a delay
        return;
    }
    if (is_crowded(transport) || topic->is_verified) {
        mqtt_echo_check_defer_probe(transport, topic, UINT64_MAX);
    } else if (transport->state == SUBSCRIBING && waited_ms > SLOW_MS &&
               !mqtt_has_many_groups(transport)) {
        mqtt_echo_check_defer_probe(transport, topic, 4 * waited_ms);
    } else {
        mqtt_echo_check_probe(transport, topic);
    }
}

// EMQX and VerneMQ refuse single packets when a rate limit or their load is exceeded.
static bool is_only_lost(struct actor_transport *transport, struct topic *topic,
                         const struct mqtt_item *refused)
{
    enum { IMPLEMENTATION_SPECIFIC_ERROR = 0x83, QUOTA_EXCEEDED = 0x97 };
    if (refused->code != IMPLEMENTATION_SPECIFIC_ERROR && refused->code != QUOTA_EXCEEDED) {
        return false;
    }
    return mqtt_echo_check_throttled(transport, topic, refused->queued_ns);
}

static void on_published(struct actor_transport *transport, const struct mqtt_item *item)
{
    char reason[HOST_REASON_MAX];
    if (item->is_qos0) {
        return; // a QoS 0 publish completes when written; the broker has confirmed nothing
    }
    struct topic *topic = mqtt_find_topic(transport, item->text);
    if (item->code == 0 && topic != NULL) {
        mqtt_echoes_confirm(&topic->echoes, item->bytes, item->len);
    } else if (item->code == 0) {
        mqtt_guard_published(&transport->guard, item->text);
        mqtt_presence_published(transport->presence, item->text);
    }
    if (item->code <= 0 || mqtt_is_noop_topic(item->text)) {
        return;
    }
    mqtt_guard_refused(&transport->guard, item->text, item->code);
    size_t bytes =
        mqtt_publish_overhead_bytes(transport, strlen(item->text), item->expiry_s) + item->len;
    bool is_new = mqtt_negotiation_learn_limit(&transport->negotiation, item->code, bytes);
    snprintf(reason, sizeof reason, "the broker does not allow publishing to %s (%s)", item->text,
             mqtt_reason_name(item->code));
    if (topic != NULL && !is_only_lost(transport, topic, item)) {
        mqtt_connection_retry_later(transport, is_new ? RETRY_FIRST_MS : RETRY_REFUSED_MS, reason);
    } else if (ratelimit_allow(&transport->refused, clock_boottime_ns())) {
        host_log(&transport->config, ACTOR_LOG_WARNING, "%s: %" PRIu64 " refused so far", reason,
                 transport->refused.count);
    }
}

// Handles a message on a group's topic: an echo of this node's packet, or a peer's packet. A host
// callback may leave the group or close the transport.
static void on_packet(struct actor_transport *transport, struct topic *topic,
                      const struct mqtt_item *item)
{
    int64_t sent_ns = mqtt_echoes_match(&topic->echoes, item->bytes, item->len);
    if (sent_ns == 0 && mqtt_echoes_take(&transport->abandoned, item->bytes, item->len)) {
        return;
    }
    transport->early_packets += sent_ns == 0 && transport->early_packets < CROWD_PACKETS;
    if (sent_ns != 0) {
        mqtt_echo_check_on_echo(transport, topic, sent_ns);
    } else if (transport->state == SUBSCRIBING && is_crowded(transport)) {
        if (transport->early_packets == CROWD_PACKETS && transport->arrivals < ARRIVALS_OF_CROWD) {
            transport->arrivals = ARRIVALS_OF_CROWD;
        }
        // A test packet would go to the whole crowd. The echo check still finds a silent topic.
        struct topic *each;
        CHANNEL_LIST_EACH(each, transport->groups)
        {
            mqtt_connection_set_verified(transport, each, true);
        }
        mqtt_connection_report_up_if_verified(transport);
    } else if (transport->state == UP) {
        // Take the group name from `item`, because the callback may leave the group and free
        // `topic`.
        const char *name = item->text + (topic->link.name - topic->text);
        transport->config.host_ops->message(transport->config.host, name, item->bytes, item->len);
    }
}

static void on_message(struct actor_transport *transport, const struct mqtt_item *item)
{
    if (mqtt_presence_receive(transport->presence, item->text, item->bytes, item->len,
                              item->retain)) {
        if (transport->state == SUBSCRIBING) {
            transport->arrivals += !item->retain && transport->arrivals < ARRIVALS_MAX;
            // The broker is still delivering messages, so restart the subscription timeout.
            mqtt_connection_set_state(transport, SUBSCRIBING, SUBSCRIBE_MS);
        } else if (transport->state == UP && mqtt_presence_is_withheld(transport->presence) &&
                   mqtt_negotiation_downgrade(&transport->negotiation)) {
            mqtt_connection_retry_later(
                transport, RETRY_FIRST_MS,
                "the broker does not forward presence messages over MQTT 5; trying MQTT 3.1.1");
        }
        return;
    }
    struct topic *topic = mqtt_find_topic(transport, item->text);
    if (topic == NULL) {
        mqtt_echoes_take(&transport->abandoned, item->bytes, item->len);
        return; // this node has already left the group
    }
    if (!item->retain) {
        on_packet(transport, topic, item);
    } else if (ratelimit_allow(&transport->retained, clock_boottime_ns())) {
        host_log(&transport->config, ACTOR_LOG_WARNING,
                 "a retained message on %s is not a group packet and was ignored: %" PRIu64
                 " so far",
                 item->text, transport->retained.count);
    }
}

// Handles the broker's response to a request sent at `sent_ns`. The acknowledgement is reported to
// the host only if every earlier packet has been echoed back (rule J3).
static void on_confirmed(struct actor_transport *transport, int64_t sent_ns)
{
    if (transport->state == CLOSING) {
        return;
    }
    if (sent_ns > transport->confirmed_ns) {
        transport->confirmed_ns = sent_ns;
    }
    if (sent_ns < mqtt_echo_check_missing_ns(transport)) {
        mqtt_echo_check_report_ack(transport, sent_ns);
    }
}

static void on_unsubscribed(struct actor_transport *transport, const struct mqtt_item *item)
{
    if (item->code >= 0 && mqtt_is_noop_topic(item->text)) {
        transport->noop_type = NOOP_UNSUBSCRIBE;
        transport->answers_unsubscribe = true;
    }
}

// Handles a request to which the broker did not respond in time. The worker thread has already
// stopped counting the request as in flight.
static void on_unanswered(struct actor_transport *transport, const struct mqtt_item *item)
{
    if (mqtt_is_noop_topic(item->text)) {
        transport->answers_unsubscribe = false;
        mqtt_publish_next_noop_type(transport);
    } else if (ratelimit_allow(&transport->unanswered, clock_boottime_ns())) {
        host_log(&transport->config, ACTOR_LOG_WARNING,
                 "the broker did not acknowledge a request for %s: %" PRIu64 " so far", item->text,
                 transport->unanswered.count);
    }
}

// Returns whether the item shows that the broker is responding. A refused request counts too,
// except for a refused connect.
static bool is_response(const struct mqtt_item *item)
{
    return item->sent_ns != 0 &&
           (item->code == 0 || (item->code > 0 && item->type != MQTT_CONNECT));
}

void mqtt_incoming_handle(struct actor_transport *transport, const struct mqtt_item *item)
{
    if (transport->state == CLOSING || item->generation != transport->generation) {
        return;
    }
    switch (item->type) {
    case MQTT_CONNECT:
        if (item->code == 0) {
            mqtt_connection_accepted(transport, item);
        } else {
            mqtt_connection_failed(transport, item);
        }
        break;
    case MQTT_LOST:
        mqtt_connection_lost(transport, item);
        break;
    case MQTT_SUBSCRIBE:
        on_subscribed(transport, item);
        break;
    case MQTT_PUBLISH:
        on_published(transport, item);
        break;
    case MQTT_MESSAGE:
        on_message(transport, item);
        break;
    case MQTT_UNSUBSCRIBE:
        on_unsubscribed(transport, item);
        break;
    case MQTT_UNANSWERED:
        on_unanswered(transport, item);
        break;
    }
    if (is_response(item)) {
        // Publishes that were queued later may have been submitted at the same moment.
        on_confirmed(transport, item->type == MQTT_PUBLISH && item->queued_ns != 0 ? item->queued_ns
                                                                                   : item->sent_ns);
    }
}
