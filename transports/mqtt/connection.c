// SPDX-License-Identifier: MIT
#include "connection.h"
#include "asyncactor/actor.h"
#include "base/os/clock.h"
#include "base/os/endpoint.h"
#include "publish.h"

#include <MQTTReasonCodes.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

static void on_timer(uv_timer_t *timer);

void mqtt_connection_set_state(struct actor_transport *transport, enum state state,
                               uint64_t timeout_ms)
{
    if (state != PROBING && transport->probe_fd >= 0) {
        close(transport->probe_fd);
        transport->probe_fd = -1;
    }
    transport->state = state;
    transport->retry_ms = 0;
    uv_timer_stop(&transport->timer);
    if (timeout_ms > 0) {
        uv_update_time(transport->config.loop);
        uv_timer_start(&transport->timer, on_timer, timeout_ms, 0);
    }
}

void mqtt_connection_start(struct actor_transport *transport)
{
    if (transport->plain.prepare != NULL) {
        char will[PLAIN_WILL_MAX] = "";
        if (!transport->plain.prepare(transport->config.host, will)) {
            transport->generation = 0;
            mqtt_connection_set_state(transport, WAITING, 0);
            return;
        }
        mqtt_worker_set_will(transport->worker, will);
    }
    if (transport->plain.first != NULL) {
        if (!mqtt_guard_admit_second(&transport->plain.first->guard, transport)) {
            transport->generation = 0;
            mqtt_connection_set_state(transport, WAITING, 0);
            host_report_down(&transport->config, &transport->reported,
                             "the broker allows one connection for each login; let it accept two");
            return;
        }
        mqtt_negotiation_follow(&transport->negotiation, &transport->plain.first->negotiation);
    }
    mqtt_negotiation_begin(&transport->negotiation, clock_boottime_ns());
    struct mqtt_connect_params params = transport->negotiation.connect_params;
    // A link whose retries may be delayed waits longer for a busy broker. The broker would still
    // accept an abandoned attempt, and then send its will to all nodes, which makes it busier.
    if (retry_pace_max_ms(&transport->pace, false) > 0 && !transport->negotiation.wants_no_will) {
        params.timeout_s = MIN(params.timeout_s * SLOW_TIMEOUT_FACTOR, SLOW_TIMEOUT_MAX_S);
    }
    params.takes_large_packets = transport->takes_large_packets;
    // A diagnosis costs as much traffic as the attempt.
    params.keeps_diagnosis = transport->slow_attempts % DIAGNOSIS_INTERVAL != 0;
    if (transport->pace.is_metered) {
        transport->login_stamp = host_login_stamp(&transport->config);
    }
    transport->generation = mqtt_worker_connect(transport->worker, &params);
    if (transport->generation == 0) {
        mqtt_connection_set_state(transport, WAITING, RETRY_MAX_MS);
    } else {
        mqtt_publish_schedule_flush(transport);
        mqtt_connection_set_state(transport, CONNECTING, 0);
    }
}

void mqtt_connection_retry_now(struct actor_transport *transport, bool has_changed)
{
    if (transport->is_refused && !has_changed) {
        return;
    }
    // A new network may need a few attempts, until its routes and name servers work.
    if (has_changed) {
        mqtt_guard_forgive(&transport->guard);
        transport->pace.failed_ms = 0;
        transport->slow_attempts = 0;
    }
    if (transport->state == WAITING || transport->state == SEND_ONLY) {
        mqtt_connection_set_state(transport, transport->state, 1);
    }
}

// Jitter adds up to a quarter to this backoff.
static void update_flap_limit(struct actor_transport *transport)
{
    uint64_t max_ms = MAX(FLAP_MAX_MS, retry_pace_max_ms(&transport->pace, false) * 4 / 5);
    if (transport->pace.limit_ms != 0) {
        max_ms = MIN(max_ms, MAX(transport->pace.limit_ms * 4 / 5, RETRY_MAX_MS));
    }
    transport->flap_backoff.max_ms = max_ms;
    transport->flap_backoff.next_ms = MIN(transport->flap_backoff.next_ms, max_ms);
}

void mqtt_connection_limit_retries(struct actor_transport *transport, int64_t delay_ns)
{
    transport->pace.limit_ms = (uint64_t)(delay_ns / NS_PER_MS);
    update_flap_limit(transport);
}

void mqtt_connection_set_pace(struct actor_transport *transport, bool is_metered, bool is_urgent)
{
    transport->pace.is_metered = is_metered;
    transport->pace.is_urgent = is_urgent;
    update_flap_limit(transport);
    mqtt_guard_advance(&transport->guard);
    if (is_urgent && transport->retry_ms != 0) {
        mqtt_connection_retry_now(transport, false);
    }
}

// Waits in steps if new credentials may end the wait.
static void wait_until(struct actor_transport *transport, enum state state, uint64_t retry_ms)
{
    uint64_t left_ms = retry_ms - uv_now(transport->config.loop);
    mqtt_connection_set_state(transport, state,
                              transport->login_stamp != 0 ? MIN(left_ms, LOGIN_POLL_MS) : left_ms);
    transport->retry_ms = retry_ms;
}

// Waits for about `delay_ms` after a failure, and longer if a metered link keeps failing.
static void wait_after_failure(struct actor_transport *transport, enum state state,
                               uint64_t delay_ms)
{
    uint64_t now_ms = uv_now(transport->config.loop);
    uint64_t slow_ms = retry_pace_take_ms(&transport->pace, transport->is_refused, now_ms);
    if (slow_ms <= delay_ms) {
        transport->slow_attempts = 0;
        mqtt_connection_set_state(transport, state, jitter_around_ms(delay_ms));
        return;
    }
    transport->slow_attempts++;
    wait_until(transport, state, now_ms + slow_ms - jitter_within_ms(slow_ms / 4));
}

void mqtt_connection_set_verified(struct actor_transport *transport, struct topic *topic,
                                  bool is_verified)
{
    transport->unverified_count += topic->is_verified && !is_verified;
    transport->unverified_count -= !topic->is_verified && is_verified;
    topic->is_verified = is_verified;
}

static void forget_echoes(struct actor_transport *transport)
{
    struct topic *topic;
    CHANNEL_LIST_EACH(topic, transport->groups)
    {
        mqtt_connection_set_verified(transport, topic, false);
        topic->is_probe_deferred = false;
        mqtt_echoes_clear(&topic->echoes);
    }
    mqtt_echoes_clear(&transport->abandoned);
    transport->reprobed_ns = 0;
    uv_timer_stop(&transport->echo_timer);
}

static void disconnect(struct actor_transport *transport)
{
    mqtt_worker_disconnect(transport->worker);
    transport->generation = 0; // events still queued for the old connection will be ignored
    transport->unacked = 0;
    mqtt_guard_down(&transport->guard);
    mqtt_presence_down(transport->presence);
    forget_echoes(transport);
}

void mqtt_connection_retry_later(struct actor_transport *transport, uint64_t delay_ms,
                                 const char *reason)
{
    disconnect(transport);
    wait_after_failure(transport, WAITING, delay_ms);
    host_report_down(&transport->config, &transport->reported, reason);
}

// Reports the link as down but keeps the broker connection open, so that the node can still clear
// its presence message. Each retry then only subscribes again, which is cheaper than reconnecting.
void mqtt_connection_report_send_only(struct actor_transport *transport, const struct topic *topic)
{
    char reason[HOST_REASON_MAX];
    // Name the access rights that may be missing. An MQTT 3.1.1 broker acknowledges a publish even
    // if its ACL denies it, so there the cause may be write access as well as read access.
    const char *rights = transport->negotiation.connect_params.version == MQTT_5
                             ? "publish to that topic, but not subscribe"
                             : "lack read or write access to that topic";
    const char *dot_hint = strchr(topic->text, '.') != NULL
                               ? "; on RabbitMQ, which turns a dot into a level, use a group and "
                                 "a prefix without a dot"
                               : "";
    snprintf(reason, sizeof reason,
             "the broker accepts messages on %s but does not deliver them; check the ACL: this "
             "user may %s%s",
             topic->text, rights, dot_hint);
    mqtt_presence_withdraw(transport->presence);
    mqtt_presence_down(transport->presence);
    mqtt_publish_schedule_flush(transport);
    forget_echoes(transport);
    wait_after_failure(transport, SEND_ONLY, RETRY_REFUSED_MS);
    host_report_down(&transport->config, &transport->reported, reason);
}

// A node that arrives sends several messages to all others. If hundreds sent theirs at once, the
// broker could not accept new connections in time, and each abandoned connection would send a will
// to all. The link therefore stays down for a random part of a time that grows with the arrivals
// since it connected. A steady leader does not wait, because its lease would run out.
static uint64_t crowd_delay_ms(const struct actor_transport *transport)
{
    if (mqtt_has_role(transport)) {
        return 0;
    }
    uint64_t arrivals = (uint64_t)MAX(transport->arrivals - ARRIVALS_FREE, 0);
    uint64_t up_ms = transport->connected_ms + arrivals * transport->ms_per_arrival;
    return up_ms - MIN(up_ms, uv_now(transport->config.loop));
}

void mqtt_connection_report_up_if_verified(struct actor_transport *transport)
{
    bool is_ready = transport->state == SUBSCRIBING && transport->unverified_count == 0;
    uint64_t delay_ms = crowd_delay_ms(transport);
    if (is_ready && delay_ms > 0) {
        mqtt_connection_set_state(transport, SUBSCRIBING, delay_ms);
    } else if (is_ready && !mqtt_guard_run_test(&transport->guard)) {
        mqtt_connection_set_state(transport, UP, 0);
        transport->pace.failed_ms = 0;
        transport->slow_attempts = 0;
        transport->tls_watch.due_ns = 0;
        if (!transport->is_plain) {
            mqtt_presence_up(transport->presence, transport->limits.retains);
        }
        host_report_up(&transport->config, &transport->reported);
    }
}

bool mqtt_is_connected(const struct actor_transport *transport)
{
    return transport->state == SUBSCRIBING || transport->state == UP;
}

static void subscribe_all(struct actor_transport *transport)
{
    mqtt_connection_set_state(transport, SUBSCRIBING, SUBSCRIBE_MS);
    mqtt_guard_advance(&transport->guard);
    transport->early_packets = transport->arrivals = 0;
    transport->ms_per_arrival = jitter_within_ms(ARRIVAL_MS);
    // Test whether this broker responds to a dummy UNSUBSCRIBE, the cheapest substitute for a ping.
    mqtt_publish_noop(transport, NOOP_UNSUBSCRIBE);
    // The broker may refuse the presence subscription; the link comes up regardless.
    mqtt_worker_subscribe(transport->worker, mqtt_presence_filter(transport->presence), false);
    const struct topic *topic;
    CHANNEL_LIST_EACH(topic, transport->groups)
    {
        // The result is ignored: if subscribing fails, the SUBSCRIBING state times out.
        mqtt_worker_subscribe(transport->worker, topic->text, false);
    }
    mqtt_publish_schedule_flush(transport);
    mqtt_connection_report_up_if_verified(transport);
}

static void subscribe_plain(struct actor_transport *transport)
{
    mqtt_connection_set_state(transport, SUBSCRIBING, PLAIN_ANSWER_MS);
    transport->unverified_count = 0;
    for (const char *const *filter = transport->plain.filters; *filter != NULL; filter++) {
        mqtt_worker_subscribe(transport->worker, *filter, false);
        transport->unverified_count++;
    }
    mqtt_publish_schedule_flush(transport);
    mqtt_connection_report_up_if_verified(transport);
}

// Paho's socket is known only once it has connected, so a child that was forked earlier keeps it
// open, and would delay the will. The broker closes such a connection at a DISCONNECT.
static bool must_repeat_for_fork(const struct actor_transport *transport,
                                 const struct mqtt_item *item)
{
    if (!item->is_inherited || item->connect_params.will == MQTT_WILL_NONE || host_is_agent()) {
        return false;
    }
    // A steady leader's lease would run out meanwhile.
    if (mqtt_has_role(transport)) {
        return false;
    }
    // A program that forks all the time must connect too.
    return transport->fork_repeats < FORK_REPEATS_MAX;
}

void mqtt_connection_accepted(struct actor_transport *transport, const struct mqtt_item *item)
{
    char found[HOST_REASON_MAX];
    mqtt_meter_follow(&transport->meter, item->fd, item->port);
    transport->is_refused = false;
    if (!transport->plain.is_refusal_fatal) {
        transport->pace.refused_ms = 0;
    }
    transport->limits = item->limits;
    mqtt_negotiation_merge_limits(&transport->negotiation, &transport->limits);
    // Ping the broker with a dummy SUBSCRIBE at first, to which every usable broker responds.
    transport->noop_type = NOOP_SUBSCRIBE;
    transport->noop_sent_ns = 0;
    transport->answers_unsubscribe = transport->ignores_unsubscribe = false;
    transport->connected_ms = uv_now(transport->config.loop);
    snprintf(transport->broker_address, sizeof transport->broker_address, "%s", item->text);
    if (mqtt_negotiation_shorten_keepalive(&transport->negotiation, item->limits.keepalive_s)) {
        // Reconnect with the broker's shorter keepalive. Paho cannot change the keepalive of an
        // open connection, so the broker would drop this one.
        host_log(&transport->config, ACTOR_LOG_INFO,
                 "the broker requires a keepalive of %d s; reconnecting", item->limits.keepalive_s);
        mqtt_worker_disconnect(transport->worker);
        mqtt_connection_start(transport);
        return;
    }
    if (mqtt_negotiation_restore_will(&transport->negotiation)) {
        mqtt_worker_disconnect(transport->worker);
        mqtt_connection_start(transport);
        return;
    }
    if (must_repeat_for_fork(transport, item)) {
        transport->fork_repeats++;
        host_log(&transport->config, ACTOR_LOG_INFO,
                 "a forked child may have inherited the connection; reconnecting");
        mqtt_worker_disconnect(transport->worker);
        mqtt_connection_start(transport);
        return;
    }
    transport->fork_repeats = 0;

    mqtt_negotiation_accepted(&transport->negotiation, clock_boottime_ns() - item->sent_ns, found,
                              sizeof found);
    if (found[0] != '\0') {
        host_log(&transport->config, ACTOR_LOG_NOTICE, "%s", found);
    }
    if (transport->is_plain) {
        subscribe_plain(transport);
    } else {
        subscribe_all(transport);
    }
}

static void forget_flapping(struct actor_transport *transport)
{
    backoff_reset(&transport->flap_backoff);
    transport->flap_count = 0;
}

// Returns the delay before the next connect while the broker is down. The delay is short if the
// broker may be restarting or the failed attempt took long; otherwise it backs off. Also resets the
// count of short-lived connections, because the outage explains those.
static uint64_t delay_while_away(struct actor_transport *transport, bool was_reached,
                                 bool took_long)
{
    bool may_be_restarting = uv_now(transport->config.loop) < transport->restart_end_ms;
    forget_flapping(transport);
    return !was_reached && (may_be_restarting || took_long) ? RESTART_POLL_MS
                                                            : backoff_take_ms(&transport->retry);
}

// Returns the retry delay after the broker refused a connect.
static uint64_t delay_after_refusal(struct actor_transport *transport, int code)
{
    // Some brokers listen before they are ready. Code 3 is "Server unavailable" in MQTT 3.1.1.
    if (code == 3 || code == MQTTREASONCODE_SERVER_UNAVAILABLE) {
        return delay_while_away(transport, true, false);
    }
    // A steady leader with `hold` keeps its role only if it reconnects before its lease ends
    // (rule L9).
    if (mqtt_is_transient_refusal(code) &&
        uv_now(transport->config.loop) < transport->hold_end_ms) {
        return backoff_take_ms(&transport->retry);
    }
    return RETRY_REFUSED_MS;
}

// Schedules the next attempt after a failed connect, and reports the failure to the host. A quick
// failure is not reported while other connect options remain to be tried. A slow failure always is,
// because the server may not be an MQTT broker at all.
void mqtt_connection_failed(struct actor_transport *transport, const struct mqtt_item *item)
{
    char reason[HOST_REASON_MAX];
    bool was_reached = item->code > 0 || item->unanswered;
    int refusal = item->code > 0 ? item->code : 0;
    bool took_long = clock_boottime_ns() - item->sent_ns > 2 * NS_PER_S;
    const char *next =
        was_reached ? mqtt_negotiation_refused(&transport->negotiation, refusal) : NULL;
    transport->is_refused = item->is_certificate_refused || mqtt_is_login_refusal(refusal) ||
                            refusal == MQTTREASONCODE_BANNED;
    if (!was_reached) {
        mqtt_negotiation_unreachable(&transport->negotiation);
    }
    if (next != NULL && next[0] != '\0') {
        host_log(&transport->config, ACTOR_LOG_INFO, "%s", next);
    }
    // A broker that gives a reason for its refusal is running, so the other options are tried
    // without delay.
    if (next != NULL && refusal != 0 && !took_long) {
        mqtt_connection_set_state(transport, WAITING, jitter_around_ms(RETRY_FIRST_MS));
    } else if (next != NULL && !took_long) {
        wait_after_failure(transport, WAITING, RETRY_FIRST_MS);
    } else if (item->code > 0) {
        mqtt_describe_refusal(item->code, transport->config.user, reason, sizeof reason);
        mqtt_connection_retry_later(
            transport, next != NULL ? RETRY_FIRST_MS : delay_after_refusal(transport, item->code),
            reason);
    } else {
        mqtt_connection_retry_later(transport, delay_while_away(transport, was_reached, took_long),
                                    item->text);
    }
}

static void warn_of_flapping(struct actor_transport *transport, int code)
{
    char cause[HOST_REASON_MAX];
    mqtt_describe_cause(code, transport->client_id, cause, sizeof cause);
    host_log(&transport->config, ACTOR_LOG_WARNING,
             "the last %d connections to the broker were closed within seconds; backing off. "
             "Likely cause: %s",
             transport->flap_count, cause);
}

// Counts consecutive short-lived connections, which cause a growing reconnect delay: two clients
// with the same ID would otherwise disconnect each other forever. To reset the count, a connection
// must also last twice the current delay, or the two clients would just alternate.
static void count_loss(struct actor_transport *transport, int code)
{
    uint64_t lasted_ms = uv_now(transport->config.loop) - transport->connected_ms;
    bool was_good =
        lasted_ms >= STABLE_CONNECTION_MS && lasted_ms >= 2 * transport->flap_backoff.next_ms;
    if (was_good || code == MQTT_NOT_READ) {
        forget_flapping(transport);
    } else {
        transport->flap_count++;
    }
}

static void back_off(struct actor_transport *transport, int code)
{
    if (transport->flap_count == FLAP_WARN_COUNT) {
        warn_of_flapping(transport, code);
    }
    mqtt_connection_set_state(transport, WAITING,
                              jitter_around_ms(backoff_take_ms(&transport->flap_backoff)));
}

// Opens a plain TCP connection to test whether the broker still runs, because a broker crash and a
// deliberate disconnect look alike. No MQTT CONNECT is sent, since it would evict another client
// with the same ID. Returns the socket, or -1 if the connection fails at once.
static int open_probe(const struct actor_transport *transport)
{
    struct endpoint broker;
    int fd = endpoint_from_ip(&broker, transport->broker_address, transport->broker_port)
                 ? socket(broker.any.sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)
                 : -1;
    if (fd >= 0 && connect(fd, &broker.any, broker.len) != 0 && errno != EINPROGRESS) {
        close(fd);
        return -1;
    }
    return fd;
}

// Evaluates the TCP connection that tests whether the broker is running. If it is open, the broker
// dropped this client on purpose, so back off; otherwise reconnect at once. recv() detects a proxy
// that accepted the connection and then closed it because its broker is down.
static void end_probe(struct actor_transport *transport)
{
    char byte;
    struct endpoint peer = {.len = sizeof peer.address};
    bool is_open = getpeername(transport->probe_fd, &peer.any, &peer.len) == 0 &&
                   recv(transport->probe_fd, &byte, 1, MSG_DONTWAIT) < 0 && errno == EAGAIN;
    if (is_open) {
        back_off(transport, 0);
    } else {
        forget_flapping(transport);
        mqtt_connection_start(transport);
    }
}

void mqtt_connection_lost(struct actor_transport *transport, const struct mqtt_item *item)
{
    char reason[HOST_REASON_MAX];
    mqtt_negotiation_learn_limit(&transport->negotiation, item->code, 0);
    mqtt_describe_loss(item->code, reason, sizeof reason);
    if (transport->holds) {
        transport->hold_end_ms = uv_now(transport->config.loop) + HOLD_RETRIES_MS;
    }
    if (mqtt_guard_lost(&transport->guard, item->code)) {
        disconnect(transport);
        mqtt_connection_set_state(transport, WAITING, RETRY_FIRST_MS);
        return;
    }
    count_loss(transport, item->code);
    backoff_reset(&transport->retry);
    transport->restart_end_ms = uv_now(transport->config.loop) + RESTART_MS;
    disconnect(transport);
    if (transport->flap_count <= 1) {
        mqtt_connection_set_state(transport, WAITING,
                                  jitter_around_ms(backoff_take_ms(&transport->retry)));
    } else if (item->code > 0 && item->code != MQTTREASONCODE_SERVER_SHUTTING_DOWN) {
        back_off(transport, item->code);
    } else {
        transport->probe_fd = open_probe(transport);
        mqtt_connection_set_state(transport, PROBING, PROBE_MS);
    }
    host_report_down(&transport->config, &transport->reported, reason);
}

void mqtt_connection_excuse_loss(struct actor_transport *transport)
{
    if (transport->state == WAITING || transport->state == PROBING) {
        forget_flapping(transport);
        mqtt_connection_set_state(transport, WAITING, jitter_around_ms(RETRY_FIRST_MS));
    }
}

struct topic *mqtt_find_topic(const struct actor_transport *transport, const char *text)
{
    const char *prefix = transport->config.prefix;
    size_t len = strlen(prefix);
    bool is_below = strncmp(text, prefix, len) == 0 && text[len] == '/';
    return is_below ? (struct topic *)channel_table_find(&transport->topics, text + len + 1) : NULL;
}

static void on_timer(uv_timer_t *timer)
{
    struct actor_transport *transport = timer->data;
    if (uv_now(transport->config.loop) < transport->retry_ms) {
        if (host_login_stamp(&transport->config) == transport->login_stamp) {
            wait_until(transport, transport->state, transport->retry_ms);
            return;
        }
        transport->login_stamp = host_login_stamp(&transport->config);
        transport->slow_attempts = 0;
    }
    switch (transport->state) {
    case WAITING:
        mqtt_connection_start(transport);
        break;
    case PROBING:
        end_probe(transport);
        break;
    case SUBSCRIBING:
        if (transport->unverified_count == 0) {
            mqtt_connection_report_up_if_verified(transport);
        } else {
            mqtt_connection_retry_later(transport, backoff_take_ms(&transport->retry), UNCONFIRMED);
        }
        break;
    case SEND_ONLY:
        subscribe_all(transport);
        break;
    case UP:
        if (transport->answer_rest_ms > 0) {
            mqtt_connection_set_state(transport, UP, transport->answer_rest_ms);
            transport->answer_rest_ms = 0;
            break;
        }
        mqtt_connection_retry_later(transport, RETRY_MAX_MS,
                                    "the broker does not acknowledge messages");
        break;
    case CONNECTING:
    case CLOSING:
        break;
    }
}
