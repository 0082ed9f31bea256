// SPDX-License-Identifier: MIT
#include "echo_check.h"
#include "base/os/clock.h"
#include "connection.h"
#include "publish.h"

#include <errno.h>
#include <stdio.h>

enum {
    // If the broker has not sent a published packet back within this time, a test packet follows.
    ECHO_MS = 1000,
};

static void on_echo_due(uv_timer_t *timer);

void mqtt_echo_check_schedule(struct actor_transport *transport)
{
    if (!uv_is_active((uv_handle_t *)&transport->echo_timer)) {
        uv_update_time(transport->config.loop);
        // Add 1 ms because libuv rounds its clock down, so the timer could fire early.
        uv_timer_start(&transport->echo_timer, on_echo_due, ECHO_MS + 1, 0);
    }
}

// Call after each change of the topic's echoes that may give up a packet.
static void report_loss(const struct actor_transport *transport, const struct topic *topic)
{
    if (topic->echoes.lost_ns != 0 && transport->lease_ops != NULL) {
        transport->lease_ops->lost(transport->link, topic->link.name, topic->echoes.lost_ns);
    }
}

int mqtt_echo_check_publish(struct actor_transport *transport, struct topic *topic,
                            const void *bytes, size_t len,
                            struct mqtt_publish_options publish_options)
{
    if (!mqtt_publish_fits(transport, topic->text, len, 0)) {
        return -EMSGSIZE;
    }
    if (!mqtt_echoes_expect(&topic->echoes, bytes, len, clock_boottime_ns())) {
        return -ENOMEM;
    }
    report_loss(transport, topic);
    topic->is_last_qos0 = publish_options.is_qos0;
    mqtt_echo_check_schedule(transport);
    return mqtt_publish(transport, topic->text, bytes, len, publish_options);
}

// Publishes a test packet that the broker should echo back. A listen-only node may not send, so its
// topic is marked as verified without a test. Returns false if the packet is too large for the
// broker.
static bool send_probe(struct actor_transport *transport, struct topic *topic)
{
    unsigned char packet[PACKET_MAX];
    const struct actor_transport_config *config = &transport->config;
    size_t len = config->host_ops->greeting(config->host, topic->link.name, packet);
    if (len == 0) {
        mqtt_connection_set_verified(transport, topic, true);
        mqtt_echoes_clear(&topic->echoes);
        report_loss(transport, topic);
        return true;
    }
    return mqtt_echo_check_publish(transport, topic, packet, len,
                                   (struct mqtt_publish_options){0}) != -EMSGSIZE;
}

int64_t mqtt_echo_check_missing_ns(const struct actor_transport *transport)
{
    return mqtt_echoes_missing_of_all_ns(&transport->missing);
}

void mqtt_echo_check_probe(struct actor_transport *transport, struct topic *topic)
{
    char reason[HOST_REASON_MAX];
    if (send_probe(transport, topic)) {
        mqtt_connection_report_up_if_verified(transport);
        return;
    }
    snprintf(reason, sizeof reason,
             "the broker's packet size limit of %zu bytes is too small for a group's packets",
             transport->limits.packet_max);
    mqtt_connection_retry_later(transport, RETRY_LIMITS_MS, reason);
}

bool mqtt_echo_check_throttled(struct actor_transport *transport, struct topic *topic,
                               int64_t sent_ns)
{
    if (transport->state != UP) {
        return false;
    }
    if (topic->throttled_ns != 0) {
        return sent_ns < topic->throttled_ns; // the test packet decides
    }
    topic->throttled_ns = clock_boottime_ns();
    send_probe(transport, topic);
    return true;
}

void mqtt_echo_check_defer_probe(struct actor_transport *transport, struct topic *topic,
                                 uint64_t max_ms)
{
    topic->is_probe_deferred = true;
    if (!uv_is_active((uv_handle_t *)&transport->echo_timer)) {
        uv_update_time(transport->config.loop);
        uv_timer_start(&transport->echo_timer, on_echo_due,
                       jitter_within_ms(max_ms < ECHO_MS ? max_ms : ECHO_MS), 0);
    }
}

static struct topic *find_deferred(const struct actor_transport *transport)
{
    struct topic *topic;
    CHANNEL_LIST_EACH(topic, transport->groups)
    {
        if (topic->is_probe_deferred) {
            return topic;
        }
    }
    return NULL;
}

static void send_deferred_probes(struct actor_transport *transport)
{
    struct topic *topic;
    while (mqtt_is_connected(transport) && (topic = find_deferred(transport)) != NULL) {
        topic->is_probe_deferred = false;
        if (!topic->is_verified) {
            // A host callback may leave the group or close the transport during this call.
            mqtt_echo_check_probe(transport, topic);
        }
    }
}

static void reprobe_all(struct actor_transport *transport)
{
    struct topic *topic;
    transport->reprobed_ns = clock_boottime_ns();
    CHANNEL_LIST_EACH(topic, transport->groups)
    {
        send_probe(transport, topic);
    }
    // A broker without QoS 1 does not acknowledge the test packets, so also send a dummy request
    // that it does acknowledge.
    if (transport->limits.qos == 0) {
        mqtt_publish_noop(transport, transport->noop_type);
    }
}

// Sends a QoS 1 test packet on each topic where the broker is late in sending back a QoS 0 packet.
// QoS 0 has no acknowledgement, so only the test shows whether that packet was lost, blocked by an
// ACL or just delayed.
static void probe_after_missing_qos0(struct actor_transport *transport, int64_t due_ns)
{
    struct topic *topic;
    CHANNEL_LIST_EACH(topic, transport->groups)
    {
        if (topic->is_last_qos0 && mqtt_echoes_missing_ns(&topic->echoes) <= due_ns) {
            send_probe(transport, topic);
        }
    }
}

// Returns whether the link is up but a newly joined group is not yet known to receive messages.
// With `for_long`, counts only groups that were joined at least SUBSCRIBE_MS ago.
static bool is_subscribing(const struct actor_transport *transport, bool for_long)
{
    bool any = transport->state == UP && transport->unverified_count > 0;
    if (!any || !for_long) {
        return any;
    }
    int64_t due_ns = clock_boottime_ns() - SUBSCRIBE_MS * NS_PER_MS;
    const struct topic *topic;
    CHANNEL_LIST_EACH(topic, transport->groups)
    {
        if (!topic->is_verified && topic->joined_ns <= due_ns) {
            return true;
        }
    }
    return false;
}

// Finds a topic on which the broker has not sent this node's packet back in time. Picks the topic
// that was joined first, so that the error message stays the same. A packet that the broker has not
// even acknowledged gets a much longer timeout: the broker may just be slow, and a test packet
// would add to its load.
static const struct topic *find_send_only(const struct actor_transport *transport, int64_t due_ns)
{
    int64_t long_due_ns = due_ns - SUBSCRIBE_MS * NS_PER_MS;
    const struct topic *topic;
    CHANNEL_LIST_EACH(topic, transport->groups)
    {
        if (mqtt_echoes_withheld_ns(&topic->echoes) <= due_ns ||
            mqtt_echoes_missing_ns(&topic->echoes) <= long_due_ns) {
            return topic;
        }
    }
    return NULL;
}

// Checks that the broker has sent this node's packets back in time. A missing packet first triggers
// a test packet, because subscriptions use QoS 0 and may lose one. If the broker acknowledges the
// test packet but does not send it back either, the link is reported as down.
static void on_echo_due(uv_timer_t *timer)
{
    struct actor_transport *transport = timer->data;
    send_deferred_probes(transport);
    if (!mqtt_is_connected(transport)) {
        return;
    }
    int64_t due_ns = clock_boottime_ns() - ECHO_MS * NS_PER_MS;
    probe_after_missing_qos0(transport, due_ns);
    const struct topic *send_only = find_send_only(transport, due_ns);
    int64_t reprobed_ns = transport->reprobed_ns;
    if (send_only != NULL && reprobed_ns == 0) {
        reprobe_all(transport);
    } else if (send_only != NULL && reprobed_ns <= due_ns &&
               reprobed_ns <= transport->confirmed_ns) {
        mqtt_connection_report_send_only(transport, send_only);
        return;
    }
    if (is_subscribing(transport, true)) {
        mqtt_connection_retry_later(transport, backoff_take_ms(&transport->flap_backoff),
                                    UNCONFIRMED);
        return;
    }
    if (mqtt_echo_check_missing_ns(transport) != INT64_MAX || is_subscribing(transport, false)) {
        mqtt_echo_check_schedule(transport);
    }
}

void mqtt_echo_check_report_ack(struct actor_transport *transport, int64_t sent_ns)
{
    if (transport->state == UP) {
        host_report_ack(&transport->config, &transport->reported, sent_ns);
    }
}

void mqtt_echo_check_on_echo(struct actor_transport *transport, struct topic *topic,
                             int64_t sent_ns)
{
    int64_t oldest_ns = mqtt_echo_check_missing_ns(transport);
    topic->throttled_ns = 0;
    report_loss(transport, topic);
    mqtt_connection_set_verified(transport, topic, true);
    if (oldest_ns > transport->reprobed_ns) {
        transport->reprobed_ns = 0;
    }
    bool owes_probe = transport->state == SUBSCRIBING && find_deferred(transport) != NULL;
    if (oldest_ns == INT64_MAX && !is_subscribing(transport, false) && !owes_probe) {
        uv_timer_stop(&transport->echo_timer);
    }
    mqtt_connection_report_up_if_verified(transport);
    // Report the packet as acknowledged only if the broker has also sent back all older packets, on
    // every topic. The broker may already have acknowledged a later request.
    if (sent_ns < transport->confirmed_ns && transport->confirmed_ns < oldest_ns) {
        mqtt_echo_check_report_ack(transport, transport->confirmed_ns);
    } else if (sent_ns < oldest_ns) {
        mqtt_echo_check_report_ack(transport, sent_ns);
    }
}
