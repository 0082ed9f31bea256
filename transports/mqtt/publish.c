// SPDX-License-Identifier: MIT
#include "publish.h"
#include "asyncactor/actor.h"
#include "base/os/clock.h"
#include "paho.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum {
    TOPICS_MANY = 200, // from this many topics (two per group), use QoS 0 and batching
    // From this keepalive on, a broker's tolerance of half a keepalive covers Paho's latest ping.
    SAFE_KEEPALIVE_S = 15,
    IDLE_MS_PER_KEEPALIVE_S = 1100,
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

// Paho checks whether pings are due at one interval for the whole process: a tenth of the newest
// connection's keepalive, up to 5 s. A broker may drop an idle connection with a far shorter one.
static bool may_ping_late(const struct actor_transport *transport)
{
    // A program may have a Paho client of its own, whose keepalive is unknown.
    if (!host_is_agent()) {
        return true;
    }
    return mqtt_paho_longest_keepalive_s() > transport->negotiation.connect_params.keepalive_s;
}

static void on_idle(uv_timer_t *timer)
{
    struct actor_transport *transport = timer->data;
    enum state state = transport->state;
    if (state != SUBSCRIBING && state != UP && state != SEND_ONLY) {
        uv_timer_stop(timer);
        return;
    }
    if (!may_ping_late(transport)) {
        return;
    }

    // Only an UNSUBSCRIBE needs no permission, and a plain connection has not tested it at first.
    if (transport->is_plain && !transport->ignores_unsubscribe) {
        mqtt_publish_noop(transport, NOOP_UNSUBSCRIBE);
    } else {
        mqtt_publish_noop(transport, transport->noop_type);
    }
}

static void restart_idle_timer(struct actor_transport *transport)
{
    int keepalive_s = transport->negotiation.connect_params.keepalive_s;
    uint64_t idle_ms = (uint64_t)keepalive_s * IDLE_MS_PER_KEEPALIVE_S;
    if (keepalive_s < SAFE_KEEPALIVE_S) {
        uv_timer_start(&transport->idle_timer, on_idle, idle_ms, idle_ms);
    }
}

static void on_requests(uv_idle_t *idle)
{
    struct actor_transport *transport = idle->data;
    if (transport->wants_ack && transport->state == UP) {
        request_ack(transport);
    }
    transport->wants_ack = false;
    uv_idle_stop(idle);
    restart_idle_timer(transport);
    mqtt_worker_flush(transport->worker);
}

bool mqtt_is_noop_topic(const char *topic)
{
    size_t len = strlen(topic), end = strlen(MQTT_NOOP_TOPIC);
    return len >= end && strcmp(topic + len - end, MQTT_NOOP_TOPIC) == 0;
}
