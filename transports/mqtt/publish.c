// SPDX-License-Identifier: MIT
#include "publish.h"
#include "asyncactor/actor.h"
#include "base/os/clock.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum {
    TOPICS_MANY = 200, // from this many topics (two per group), use QoS 0 and batching
};

static void on_requests(uv_idle_t *idle);

void mqtt_publish_schedule_flush(struct actor_transport *transport)
{
    uv_idle_start(&transport->requests, on_requests);
}

size_t mqtt_publish_overhead_bytes(const struct actor_transport *transport, size_t topic_len,
                                   unsigned expiry_s)
{
    size_t properties =
        transport->negotiation.connect_params.version == MQTT_5 ? 1 + (expiry_s > 0 ? 5 : 0) : 0;
    return 5 + 2 + topic_len + 2 + properties;
}

bool mqtt_publish_fits(struct actor_transport *transport, const char *topic, size_t len,
                       unsigned expiry_s)
{
    size_t bytes = mqtt_publish_overhead_bytes(transport, strlen(topic), expiry_s) + len;
    bool is_small = bytes <= transport->limits.packet_max;
    if (!is_small && ratelimit_allow(&transport->too_large, clock_boottime_ns())) {
        host_log(&transport->config, ACTOR_LOG_WARNING,
                 "a packet of %zu bytes to %s exceeds the broker's limit of %zu bytes and was not "
                 "sent: %" PRIu64 " so far",
                 bytes, topic, transport->limits.packet_max, transport->too_large.count);
    }
    return is_small;
}

int mqtt_publish(struct actor_transport *transport, const char *topic, const void *bytes,
                 size_t len, struct mqtt_publish_options publish_options)
{
    if (!mqtt_publish_fits(transport, topic, len, publish_options.expiry_s)) {
        return -EMSGSIZE;
    }
    mqtt_publish_schedule_flush(transport);
    publish_options.retain &= transport->limits.retains;
    return mqtt_worker_publish(transport->worker, topic, bytes, len, publish_options);
}

bool mqtt_has_many_groups(const struct actor_transport *transport)
{
    return transport->topics.count >= TOPICS_MANY;
}

void mqtt_publish_noop(struct actor_transport *transport, enum noop_type noop_type)
{
    char topic[TOPIC_MAX];
    snprintf(topic, sizeof topic, "%s" MQTT_NOOP_TOPIC, transport->config.prefix);
    switch (noop_type) {
    case NOOP_UNSUBSCRIBE: // has no effect when the topic is not subscribed
        mqtt_worker_unsubscribe(transport->worker, topic);
        break;
    case NOOP_PUBLISH:
        if (transport->limits.qos > 0) {
            mqtt_worker_publish(transport->worker, topic, "", 0, (struct mqtt_publish_options){0});
            break;
        }
        // This broker has only QoS 0 and would not acknowledge a publish, so subscribe instead.
        // fall through
    case NOOP_SUBSCRIBE:
    case NOOP_TYPE_COUNT:
        mqtt_worker_subscribe(transport->worker, topic, true);
        break;
    }
    mqtt_publish_schedule_flush(transport);
}

void mqtt_publish_next_noop_type(struct actor_transport *transport)
{
    transport->noop_type = (transport->noop_type + 1) % NOOP_TYPE_COUNT;
}

static void request_ack(struct actor_transport *transport)
{
    if (transport->is_plain) {
        mqtt_publish_noop(transport, NOOP_UNSUBSCRIBE); // see mqtt_plain_prove()
        return;
    }
    // An urgent link keeps to an UNSUBSCRIBE that is merely late, because a broker may deny the
    // other types by disconnecting.
    bool keeps_type = transport->pace.is_urgent && transport->answers_unsubscribe;
    if (transport->confirmed_ns < transport->noop_sent_ns && !keeps_type) {
        mqtt_publish_next_noop_type(transport);
    }
    transport->noop_sent_ns = clock_boottime_ns();
    mqtt_publish_noop(transport, transport->noop_type);
}

static void on_requests(uv_idle_t *idle)
{
    struct actor_transport *transport = idle->data;
    if (transport->wants_ack && transport->state == UP) {
        request_ack(transport);
    }
    transport->wants_ack = false;
    uv_idle_stop(idle);
    mqtt_worker_flush(transport->worker);
}

bool mqtt_is_noop_topic(const char *topic)
{
    size_t len = strlen(topic), end = strlen(MQTT_NOOP_TOPIC);
    return len >= end && strcmp(topic + len - end, MQTT_NOOP_TOPIC) == 0;
}
