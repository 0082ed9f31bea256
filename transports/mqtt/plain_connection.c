// SPDX-License-Identifier: MIT
#include "plain_connection.h"
#include "base/os/clock.h"
#include "base/util/utf8.h"
#include "connection.h"
#include "publish.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

enum {
    UNSUBSCRIBE_MS = 1000, // after this time, the broker is assumed to ignore an UNSUBSCRIBE
    BEHIND_MS = 1000,      // a backlog counts for this long after it was seen
    BACKLOG_BYTES = 2 * ACTOR_CLIENT_PAYLOAD_MAX, // unread in the socket; more than any report
};

// --- Requests ------------------------------------------------------------------------------------

// A broker disconnects a client whose topic has a wildcard, a control character or a noncharacter.
static bool is_topic(const char *topic)
{
    size_t len = strlen(topic);
    for (size_t at = 0; at < len;) {
        uint32_t code = 0;
        if (utf8_char_len((const uint8_t *)topic + at, len - at) == 0) {
            return false;
        }
        at += utf8_decode(topic + at, &code);
        bool is_control = code < ' ' || (code >= 0x7f && code <= 0x9f);
        bool is_noncharacter = (code >= 0xfdd0 && code <= 0xfdef) || (code & 0xfffe) == 0xfffe;
        if (is_control || is_noncharacter || code == '+' || code == '#') {
            return false;
        }
    }
    return len > 0 && len <= UINT16_MAX;
}

// The timeout runs in two parts. A process that was stopped through the first still has the second
// to read the acknowledgement.
static void restart_timeout(struct actor_transport *transport)
{
    uint64_t timeout_ms = transport->answer_ms != 0 ? transport->answer_ms : PLAIN_ANSWER_MS;
    transport->answer_rest_ms = timeout_ms / 4;
    mqtt_connection_set_state(transport, UP,
                              transport->awaited > 0 ? timeout_ms - transport->answer_rest_ms : 0);
}

// Only the acknowledgement of one of the oldest messages restarts the timeout. A message that the
// broker has dropped thus becomes overdue, however many later ones it acknowledges.
static void await_oldest(struct actor_transport *transport, unsigned remaining)
{
    transport->awaited = remaining;
    if (remaining == 0) {
        transport->awaited = transport->unacked;
        transport->awaited_ns = clock_boottime_ns();
    }
    restart_timeout(transport);
}

void mqtt_plain_check_backlog(struct actor_transport *transport)
{
    if (transport->state != UP) {
        return;
    }
    bool is_socket_full =
        transport->meter.port != 0 && mqtt_socket_count_unread(transport->meter.fd) > BACKLOG_BYTES;
    if (!is_socket_full && !mqtt_worker_has_backlog(transport->worker)) {
        return;
    }
    transport->behind_until_ns = clock_boottime_ns() + BEHIND_MS * NS_PER_MS;
    // The acknowledgement may be part of the backlog, so its delay is not the broker's fault.
    if (transport->unacked > 0) {
        restart_timeout(transport);
    }
}

bool mqtt_plain_is_behind(const struct actor_transport *transport)
{
    return transport->state == UP && clock_boottime_ns() < transport->behind_until_ns;
}

void mqtt_plain_set_timeout(struct actor_transport *transport, int64_t timeout_ns)
{
    transport->answer_ms = (uint64_t)(timeout_ns / NS_PER_MS);
}

int mqtt_plain_set_filter(struct actor_transport *transport, const char *filter, bool is_wanted)
{
    if (transport->state != UP) {
        return ACTOR_ESTATE;
    }
    mqtt_publish_schedule_flush(transport);
    int error = is_wanted ? mqtt_worker_subscribe(transport->worker, filter, false)
                          : mqtt_worker_unsubscribe(transport->worker, filter);
    return error == 0 ? ACTOR_OK : ACTOR_ENOMEM;
}

int mqtt_plain_publish(struct actor_transport *transport, const char *topic, const void *payload,
                       size_t len, unsigned flags, unsigned expiry_s)
{
    const struct mqtt_publish_options options = {.retain = (flags & ACTOR_PUBLISH_RETAINED) != 0,
                                                 .is_qos0 = (flags & ACTOR_PUBLISH_ACKED) == 0,
                                                 .expiry_s = expiry_s};
    if (!is_topic(topic) || len > PUBLISH_MAX) {
        return ACTOR_EINVAL;
    }
    if (transport->state != UP) {
        return ACTOR_ESTATE;
    }
    int error = mqtt_publish(transport, topic, payload, len, options);
    if (error != 0) {
        return error == -EMSGSIZE ? ACTOR_EINVAL : ACTOR_ENOMEM;
    }
    if (!options.is_qos0 && transport->unacked++ == 0) {
        await_oldest(transport, 0);
    }
    return ACTOR_OK;
}

unsigned mqtt_plain_unacked(const struct actor_transport *transport)
{
    return transport->unacked;
}

static void on_unsubscribe_ignored(uv_timer_t *timer)
{
    mqtt_publish_noop(timer->data, NOOP_SUBSCRIBE);
}

// Only an UNSUBSCRIBE needs no permission, so a SUBSCRIBE is left for brokers that ignore it.
void mqtt_plain_prove(struct actor_transport *transport)
{
    if (transport->state != UP) {
        return;
    }
    transport->wants_ack = true;
    mqtt_publish_schedule_flush(transport);
    if (transport->noop_type != NOOP_UNSUBSCRIBE &&
        !uv_is_active((uv_handle_t *)&transport->echo_timer)) {
        uv_timer_start(&transport->echo_timer, on_unsubscribe_ignored, UNSUBSCRIBE_MS, 0);
    }
}

void mqtt_plain_reconnect(struct actor_transport *transport, const char *reason)
{
    if (transport->state == UP) {
        mqtt_connection_retry_later(transport, RETRY_FIRST_MS, reason);
    }
}

// --- Events --------------------------------------------------------------------------------------

// An earlier callback may have closed the connection.
static void emit(const struct actor_transport *transport, struct actor_client_event event)
{
    if (mqtt_is_connected(transport)) {
        transport->plain.event(transport->config.host, &event);
    }
}

static void report_refusal(struct actor_transport *transport, const struct mqtt_item *item)
{
    char reason[HOST_REASON_MAX];
    snprintf(reason, sizeof reason, "the broker does not allow %s to %s (%s)",
             item->type == MQTT_PUBLISH ? "publishing" : "subscribing", item->text,
             mqtt_reason_name(item->code));
    if (transport->plain.is_refusal_fatal) {
        transport->is_refused = true;
        mqtt_connection_retry_later(transport, RETRY_REFUSED_MS, reason);
        return;
    }
    emit(transport, (struct actor_client_event){.type = ACTOR_CLIENT_REFUSED,
                                                .topic = item->text,
                                                .payload = item->bytes,
                                                .len = item->len,
                                                .reason = reason,
                                                .is_subscription = item->type == MQTT_SUBSCRIBE});
}

static void on_answer(struct actor_transport *transport, const struct mqtt_item *item)
{
    if (item->type == MQTT_UNSUBSCRIBE) {
        transport->noop_type = NOOP_UNSUBSCRIBE;
        uv_timer_stop(&transport->echo_timer);
    } else if (item->type == MQTT_PUBLISH) {
        transport->unacked--;
        if (item->code == 0) {
            transport->pace.refused_ms = 0;
        }
        if (transport->awaited > 0 && item->queued_ns <= transport->awaited_ns) {
            await_oldest(transport, transport->awaited - 1);
        }
    } else if (transport->state == SUBSCRIBING) {
        transport->unverified_count--;
    } else if (item->code == 0 && !mqtt_is_noop_topic(item->text)) {
        emit(transport, (struct actor_client_event){.type = ACTOR_CLIENT_SUBSCRIBED,
                                                    .topic = item->text,
                                                    .is_subscription = true});
    }
    if (item->code > 0 && item->type != MQTT_UNSUBSCRIBE && !mqtt_is_noop_topic(item->text)) {
        report_refusal(transport, item);
    }
    mqtt_connection_report_up_if_verified(transport);
    if (transport->state == UP && item->sent_ns != 0 && transport->config.host_ops->proof != NULL) {
        host_report_ack(&transport->config, &transport->reported, item->queued_ns);
    }
    if (transport->state == UP) {
        emit(transport, (struct actor_client_event){.type = ACTOR_CLIENT_ACKED});
    }
}

void mqtt_plain_handle(struct actor_transport *transport, const struct mqtt_item *item)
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
    case MQTT_UNSUBSCRIBE:
    case MQTT_PUBLISH:
        // An error of Paho is not the broker's response; the loss of the connection follows it.
        if (item->code >= 0 && !item->is_qos0) {
            on_answer(transport, item);
        }
        break;
    case MQTT_MESSAGE:
        emit(transport, (struct actor_client_event){
                            .type = ACTOR_CLIENT_MESSAGE,
                            .topic = item->text,
                            .payload = item->len == item->received_len ? item->bytes : NULL,
                            .len = item->received_len,
                            .is_retained = item->retain});
        break;
    case MQTT_UNANSWERED:
        if (mqtt_is_noop_topic(item->text)) {
            transport->ignores_unsubscribe = true;
        }
        break;
    }
}
