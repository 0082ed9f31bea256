// SPDX-License-Identifier: MIT
#include "echo_check.h"
#include "connection.h"
#include "publish.h"
#include "transports/common/clock.h"

#include <errno.h>
#include <stdio.h>

enum {
    ECHO_MS = 1000, // echo timeout, after which the node sends another probe
};

static void on_echo_due(uv_timer_t *timer);

void mqtt_hearing_watch(struct actor_transport *transport)
{
    if (!uv_is_active((uv_handle_t *)&transport->hearing)) {
        uv_update_time(transport->config.loop);
        uv_timer_start(&transport->hearing, on_echo_due, ECHO_MS + 1, 0); // libuv rounds down
    }
}

int mqtt_hearing_publish(struct actor_transport *transport, struct topic *topic, const void *bytes,
                         size_t len, struct mqtt_manner manner)
{
    if (!mqtt_requests_fits(transport, topic->text, len, 0)) {
        return -EMSGSIZE;
    }
    if (!mqtt_echoes_expect(&topic->echoes, bytes, len, clock_now_ns())) {
        return -ENOMEM;
    }
    topic->is_last_qos0 = manner.is_qos0;
    mqtt_hearing_watch(transport);
    return mqtt_requests_publish(transport, topic->text, bytes, len, manner);
}

// Sends a probe. A listen-only node sends nothing, so its topic counts as verified. Returns false
// if the probe is too large for the broker.
static bool greet(struct actor_transport *transport, struct topic *topic)
{
    unsigned char packet[PACKET_MAX];
    const struct actor_transport_config *config = &transport->config;
    size_t len = config->host_ops->greeting(config->host, topic->link.name, packet);
    if (len == 0) {
        mqtt_connection_set_hears(transport, topic, true);
        mqtt_echoes_forget(&topic->echoes);
        return true;
    }
    return mqtt_hearing_publish(transport, topic, packet, len, (struct mqtt_manner){0}) !=
           -EMSGSIZE;
}

int64_t mqtt_hearing_missing_ns(const struct actor_transport *transport)
{
    return mqtt_echoes_missing_of_all_ns(&transport->missing);
}

void mqtt_hearing_greet(struct actor_transport *transport, struct topic *topic)
{
    char reason[HOST_REASON_MAX];
    if (greet(transport, topic)) {
        mqtt_connection_go_up_when_heard(transport);
        return;
    }
    snprintf(reason, sizeof reason,
             "the broker takes packets of %zu bytes, and those of a group are larger",
             transport->limits.packet_max);
    mqtt_connection_go_waiting(transport, REPAIR_MS, reason);
}

void mqtt_hearing_listen_first(struct actor_transport *transport, struct topic *topic)
{
    topic->is_greeted_later = true;
    if (!uv_is_active((uv_handle_t *)&transport->hearing)) {
        uv_update_time(transport->config.loop);
        uv_timer_start(&transport->hearing, on_echo_due, jitter_within_ms(ECHO_MS), 0);
    }
}

static struct topic *find_ungreeted(const struct actor_transport *transport)
{
    struct topic *topic;
    GROUPS_EACH(topic, transport->groups)
    {
        if (topic->is_greeted_later) {
            return topic;
        }
    }
    return NULL;
}

static void greet_unheard(struct actor_transport *transport)
{
    struct topic *topic;
    while (mqtt_is_connected(transport) && (topic = find_ungreeted(transport)) != NULL) {
        topic->is_greeted_later = false;
        if (!topic->hears) {
            mqtt_hearing_greet(transport, topic); // the host may leave the group or close
        }
    }
}

static void greet_again(struct actor_transport *transport)
{
    struct topic *topic;
    transport->doubt_ns = clock_now_ns();
    GROUPS_EACH(topic, transport->groups)
    {
        greet(transport, topic);
    }
    if (transport->limits.qos == 0) { // with QoS 1 the probes are acknowledged
        mqtt_requests_prove(transport, transport->proof);
    }
}

// A QoS 0 packet without an echo may be lost, withheld or delayed. An acknowledged probe sent after
// it distinguishes these cases.
static void greet_behind_missing(struct actor_transport *transport, int64_t due_ns)
{
    struct topic *topic;
    GROUPS_EACH(topic, transport->groups)
    {
        if (topic->is_last_qos0 && mqtt_echoes_missing_ns(&topic->echoes) <= due_ns) {
            greet(transport, topic);
        }
    }
}

// Returns whether a group joined while the link was up is still unverified. With `for_long`, only
// groups that have exceeded SUBSCRIBE_MS count.
static bool is_subscribing(const struct actor_transport *transport, bool for_long)
{
    bool any = transport->state == UP && transport->unheard > 0;
    if (!any || !for_long) {
        return any;
    }
    int64_t due_ns = clock_now_ns() - SUBSCRIBE_MS * INT64_C(1000000);
    const struct topic *topic;
    GROUPS_EACH(topic, transport->groups)
    {
        if (!topic->hears && topic->asked_ns <= due_ns) {
            return true;
        }
    }
    return false;
}

// Finds a topic with an overdue echo. Picks the earliest joined, so that the reported reason is
// stable. Unacknowledged packets get a much longer timeout, because the broker may just be slow and
// a probe would add to its load.
static const struct topic *find_deaf(const struct actor_transport *transport, int64_t due_ns)
{
    int64_t long_due_ns = due_ns - SUBSCRIBE_MS * INT64_C(1000000);
    const struct topic *topic;
    GROUPS_EACH(topic, transport->groups)
    {
        if (mqtt_echoes_withheld_ns(&topic->echoes) <= due_ns ||
            mqtt_echoes_missing_ns(&topic->echoes) <= long_due_ns) {
            return topic;
        }
    }
    return NULL;
}

// Sends another probe when an echo is missing, because subscriptions use QoS 0 and may lose a
// packet. The link is send-only if an acknowledged probe is not echoed either.
static void on_echo_due(uv_timer_t *timer)
{
    struct actor_transport *transport = timer->data;
    greet_unheard(transport);
    if (!mqtt_is_connected(transport)) {
        return;
    }
    int64_t due_ns = clock_now_ns() - ECHO_MS * INT64_C(1000000);
    greet_behind_missing(transport, due_ns);
    const struct topic *deaf = find_deaf(transport, due_ns);
    int64_t doubt_ns = transport->doubt_ns;
    if (deaf != NULL && doubt_ns == 0) {
        greet_again(transport);
    } else if (deaf != NULL && doubt_ns <= due_ns && doubt_ns <= transport->confirmed_ns) {
        mqtt_connection_go_deaf(transport, deaf);
        return;
    }
    if (is_subscribing(transport, true)) {
        mqtt_connection_go_waiting(transport, retry_take_ms(&transport->thrown), UNCONFIRMED);
        return;
    }
    if (mqtt_hearing_missing_ns(transport) != INT64_MAX || is_subscribing(transport, false)) {
        mqtt_hearing_watch(transport);
    }
}

void mqtt_hearing_prove(struct actor_transport *transport, int64_t sent_ns)
{
    if (transport->state == UP) {
        host_tell_proof(&transport->config, &transport->told, sent_ns);
    }
}

void mqtt_hearing_take_echo(struct actor_transport *transport, struct topic *topic, int64_t sent_ns)
{
    int64_t oldest_ns = mqtt_hearing_missing_ns(transport);
    mqtt_connection_set_hears(transport, topic, true);
    if (oldest_ns > transport->doubt_ns) {
        transport->doubt_ns = 0;
    }
    if (oldest_ns == INT64_MAX && !is_subscribing(transport, false)) {
        uv_timer_stop(&transport->hearing);
    }
    mqtt_connection_go_up_when_heard(transport);
    if (sent_ns < oldest_ns) { // otherwise an older echo on another topic is still missing
        mqtt_hearing_prove(transport, sent_ns);
    }
}
