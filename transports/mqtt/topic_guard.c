// SPDX-License-Identifier: MIT
#include "topic_guard.h"
#include "base/util/time_units.h"
#include "publish.h"

#include <MQTTReasonCodes.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    TOPICS_MAX = 2048, // further topics are not guarded
    HELD_BYTES_MAX = 2 * 1024 * 1024,
    STRIKES_MAX = 2,
    TRIAL_MS = 5000,         // for the trial's connect, and for each response
    LINGER_MS = 300,         // time for the broker to close a connection after its last response
    SUSPECT_MS = 2000,       // a later loss of the connection is not blamed on a publish
    BURST_MS = 4000,         // after this time, an unanswered message no longer counts for new ones
    DENIED_MS = 3600 * 1000, // until a denied topic gets another trial
};

struct guarded {
    struct channel_entry link;
    bool is_safe;     // the broker has responded to a publish, and kept the connection
    bool needs_trial; // its last strike came with the loss of the link, as when a broker stops
    int strikes;      // connections in a row that have ended after a publish
    unsigned held;    // messages in `held`
    uint64_t sent_ns; // uv_hrtime() of the oldest unacknowledged publish on the link; 0: none
    uint64_t struck_ms;
    enum actor_delivery delivery; // of the last burst: messages that were on their way together
    unsigned unanswered;          // messages of that burst
    uint64_t burst_ns;            // uv_hrtime() of its first
    char name[];
};

struct held {
    TAILQ_ENTRY(held) entry;
    struct guarded *topic;
    struct mqtt_publish_options options;
    size_t len;
    unsigned char bytes[];
};

// --- Topics and held messages --------------------------------------------------------------------

static struct guarded *find_or_add(struct mqtt_guard *guard, const char *name)
{
    struct guarded *topic = (struct guarded *)channel_table_find(&guard->topics, name);
    if (topic != NULL || guard->topics.count >= TOPICS_MAX) {
        return topic;
    }
    topic = calloc(1, sizeof *topic + strlen(name) + 1);
    if (topic == NULL) {
        return NULL;
    }
    topic->link.name = memcpy(topic->name, name, strlen(name));
    if (!channel_table_add(&guard->topics, &topic->link)) {
        free(topic);
        return NULL;
    }
    topic->link.next = guard->list;
    guard->list = &topic->link;
    return topic;
}

// Paho mixes up the frames of two WebSocket connections.
static bool may_open_trial(const struct mqtt_guard *guard)
{
    return guard->closed == NULL && guard->transport->config.scheme[0] != 'w';
}

// A broker can derive the client identifier only from a user name or a certificate.
static bool may_evict(const struct mqtt_guard *guard)
{
    const struct actor_transport_config *config = &guard->transport->config;
    return guard->second == SECOND_UNKNOWN && (config->user != NULL || config->cert_file != NULL);
}

// The test may end the link's connection, so it runs only before the link reports that it is up.
static bool is_test_due(const struct mqtt_guard *guard)
{
    if (guard->transport->state != SUBSCRIBING || !may_open_trial(guard)) {
        return false;
    }
    if (!may_evict(guard)) {
        return false;
    }
    // An admitted client would connect anyway, and might evict the link again and again.
    if (guard->trial != NULL || guard->client == CLIENT_ADMITTED) {
        return true;
    }
    return (guard->is_test_requested || guard->has_suspicion) && !mqtt_has_role(guard->transport);
}

static bool wants_trials(const struct mqtt_guard *guard)
{
    return guard->transport->pace.is_urgent || guard->has_suspicion;
}

static bool is_cautious(const struct mqtt_guard *guard)
{
    if (!may_open_trial(guard) || guard->second == SECOND_FAILS || guard->second == SECOND_EVICTS) {
        return false;
    }
    return wants_trials(guard) && (!may_evict(guard) || is_test_due(guard));
}

static int publish_on_link(const struct mqtt_guard *guard, struct guarded *topic, const void *bytes,
                           size_t len, struct mqtt_publish_options options)
{
    if (topic->sent_ns == 0) {
        topic->sent_ns = uv_hrtime();
    }
    if (topic->unanswered == 0 || (uv_hrtime() - topic->burst_ns) / NS_PER_MS >= BURST_MS) {
        topic->unanswered = 0;
        topic->burst_ns = uv_hrtime();
        topic->delivery =
            guard->transport->limits.qos > 0 ? ACTOR_DELIVERY_PENDING : ACTOR_DELIVERY_SENT;
    }
    topic->unanswered++;
    return mqtt_publish(guard->transport, topic->name, bytes, len, options);
}

static void drop(struct mqtt_guard *guard, struct held *message)
{
    TAILQ_REMOVE(&guard->held, message, entry);
    guard->held_bytes -= sizeof *message + message->len;
    message->topic->held--;
    free(message);
}

// Publishes or drops the held messages that need no trial.
static void release(struct mqtt_guard *guard)
{
    for (struct held *message = TAILQ_FIRST(&guard->held), *next; message != NULL; message = next) {
        next = TAILQ_NEXT(message, entry);
        if (message->topic->needs_trial && !is_cautious(guard)) {
            message->topic->strikes = STRIKES_MAX; // the link is not risked again
        }
        if (message->topic->strikes >= STRIKES_MAX) {
            drop(guard, message);
        } else if (message->topic->is_safe || !is_cautious(guard)) {
            publish_on_link(guard, message->topic, message->bytes, message->len, message->options);
            drop(guard, message);
        }
    }
}

// Returns the part of a topic after PREFIX/GROUP/, or else the whole.
static const char *short_name(const char *prefix, const char *topic)
{
    size_t len = strlen(prefix);
    if (strncmp(topic, prefix, len) != 0 || topic[len] != '/' || topic[len + 1] == '@') {
        return topic;
    }
    const char *slash = strchr(topic + len + 1, '/');
    return slash != NULL ? slash + 1 : topic;
}

static void strike(const struct mqtt_guard *guard, struct guarded *topic)
{
    const struct actor_transport_config *config = &guard->transport->config;
    topic->struck_ms = uv_now(config->loop);
    topic->needs_trial = false;
    if (++topic->strikes == STRIKES_MAX) {
        host_log(config, ACTOR_LOG_WARNING,
                 "the broker disconnects after each message to %s, so no more are published -> "
                 "allow the topic `%s` in its ACL, and reload",
                 topic->name, short_name(config->prefix, topic->name));
    }
}

static void acquit(struct guarded *topic)
{
    topic->is_safe = true;
    topic->needs_trial = false;
    topic->strikes = 0;
    topic->sent_ns = 0;
}

// Before version 5, MQTT acknowledges a denied message like any other.
static void note_acknowledgement(struct guarded *topic, const struct actor_transport *connection)
{
    bool reports_denials =
        connection->negotiation.connect_params.version == MQTT_5 && connection->limits.qos > 0;
    topic->delivery = reports_denials ? ACTOR_DELIVERY_ACCEPTED : ACTOR_DELIVERY_SENT;
    acquit(topic);
}

// --- The trial -----------------------------------------------------------------------------------

static void end_trial(struct mqtt_guard *guard)
{
    if (guard->trial != NULL) {
        mqtt_meter_add(&guard->transport->meter, mqtt_meter_read(&guard->trial->meter));
        guard->info->ops->close(guard->trial, guard->closed != NULL);
        uv_async_send(&guard->transport->wakeup); // the link may wait for the test of its login
    }
    guard->trial = NULL;
    guard->tried = NULL;
    guard->is_trial_up = guard->is_refused = false;
    uv_timer_stop(&guard->timer);
}

static void on_timer(uv_timer_t *timer)
{
    struct mqtt_guard *guard = timer->data;
    guard->second = guard->is_trial_up ? SECOND_WORKS : SECOND_FAILS;
    guard->has_evicted = false;
    // A refusal or silence does no harm, and the ACL may still allow the link's own identifier.
    if (guard->tried != NULL) {
        acquit(guard->tried->topic);
    }
    end_trial(guard);
    mqtt_guard_advance(guard);
}

static void on_up(void *host)
{
    struct mqtt_guard *guard = host;
    guard->is_trial_up = true;
    mqtt_guard_advance(guard);
}

static void on_down(void *host, const char *reason)
{
    struct mqtt_guard *guard = host;
    if (guard->tried != NULL) {
        strike(guard, guard->tried->topic);
    } else {
        guard->second = SECOND_FAILS;
        host_log(&guard->transport->config, ACTOR_LOG_INFO,
                 "cannot try new topics on a second connection: %s", reason);
    }
    end_trial(guard);
    mqtt_guard_advance(guard);
}

// Some brokers refuse a publish first, and then disconnect.
static void on_event(void *host, const struct actor_client_event *event)
{
    struct mqtt_guard *guard = host;
    if (event->type == ACTOR_CLIENT_REFUSED) {
        guard->is_refused = true;
        uv_timer_start(&guard->timer, on_timer, LINGER_MS, 0);
    } else if (event->type == ACTOR_CLIENT_ACKED && guard->tried != NULL && !guard->is_refused) {
        note_acknowledgement(guard->tried->topic, guard->trial);
        drop(guard, guard->tried);
        guard->tried = NULL;
        mqtt_guard_advance(guard);
    }
}

static void on_closed(void *host)
{
    struct mqtt_guard *guard = host;
    if (--guard->handles == 0) {
        guard->closed(guard->transport);
    }
}

static void on_log(void *host, int level, const char *line)
{
    const struct mqtt_guard *guard = host;
    (void)level;
    host_log(&guard->transport->config, ACTOR_LOG_DEBUG, "trial: %s", line);
}

static void open_trial(struct mqtt_guard *guard)
{
    static const struct actor_transport_host_ops host_ops = {
        .up = on_up, .down = on_down, .closed = on_closed, .log = on_log};
    static const char *const no_filters[] = {NULL};
    const struct plain_config plain = {
        .filters = no_filters, .first = guard->transport, .event = on_event};
    struct actor_transport_config config = guard->transport->config;
    char why[HOST_REASON_MAX], client_id[CLIENT_ID_MAX];
    snprintf(client_id, sizeof client_id, "%.128s-trial", guard->transport->client_id);
    config.host_ops = &host_ops;
    config.host = guard;
    config.client_id = client_id; // open() copies it
    bool is_open = guard->info->plain->open(&guard->trial, &config, &plain, why, sizeof why) == 0;
    if (is_open) {
        guard->handles++;
        guard->trial->negotiation.is_trial = true;
    }
    uv_update_time(config.loop);
    uv_timer_start(&guard->timer, on_timer, is_open ? TRIAL_MS : 0, 0);
}

// One message is tried at a time, so that a disconnection has one suspect.
void mqtt_guard_advance(struct mqtt_guard *guard)
{
    enum state state = guard->transport->state;
    if (guard->tried != NULL || (state != SUBSCRIBING && state != UP)) {
        return;
    }
    release(guard);
    struct held *next = TAILQ_FIRST(&guard->held);
    if (guard->is_trial_up) {
        guard->tried = next;
        if (next != NULL) {
            guard->trial->unacked++;
            mqtt_publish(guard->trial, next->topic->name, next->bytes, next->len, next->options);
        }
        uv_timer_start(&guard->timer, on_timer, next != NULL ? TRIAL_MS : LINGER_MS, 0);
    } else if (guard->trial == NULL && next != NULL && !may_evict(guard)) {
        open_trial(guard);
    }
}

// --- The test of the login -----------------------------------------------------------------------

void mqtt_guard_request_test(struct actor_transport *transport)
{
    transport->guard.is_test_requested = true;
}

bool mqtt_guard_run_test(struct mqtt_guard *guard)
{
    // The broker may have restarted with other rules.
    if (guard->client == CLIENT_REFUSED && !mqtt_has_role(guard->transport)) {
        guard->client = CLIENT_NONE;
        guard->second = SECOND_UNKNOWN;
    }
    if (is_test_due(guard) && !uv_is_active((uv_handle_t *)&guard->timer)) {
        open_trial(guard);
    }
    return is_test_due(guard) && guard->trial != NULL;
}

bool mqtt_guard_admit_second(struct mqtt_guard *guard, const struct actor_transport *second)
{
    if (second != guard->trial) {
        guard->client = guard->second == SECOND_EVICTS ? CLIENT_REFUSED : CLIENT_ADMITTED;
    }
    guard->second_ms = uv_now(guard->timer.loop);
    return guard->second != SECOND_EVICTS;
}

// A restart of the broker looks like an eviction, so only two in a row decide.
static void note_eviction(struct mqtt_guard *guard)
{
    if (guard->has_evicted) {
        guard->second = SECOND_EVICTS;
        host_log(&guard->transport->config, ACTOR_LOG_NOTICE,
                 "the broker allows one connection for each login, so no second one is opened");
    }
    guard->has_evicted = true;
}

// --- The link ------------------------------------------------------------------------------------

int mqtt_guard_publish(struct mqtt_guard *guard, const char *topic, const void *bytes, size_t len,
                       struct mqtt_publish_options options)
{
    struct guarded *known = find_or_add(guard, topic);
    if (known == NULL) {
        return mqtt_publish(guard->transport, topic, bytes, len, options);
    }
    if (!mqtt_publish_fits(guard->transport, topic, len, options.expiry_s)) {
        return -EMSGSIZE;
    }
    if (known->strikes >= STRIKES_MAX) {
        bool is_due =
            known->needs_trial || uv_now(guard->timer.loop) >= known->struck_ms + DENIED_MS;
        if (!is_cautious(guard) || !is_due) {
            return -EACCES;
        }
        known->strikes = STRIKES_MAX - 1;
    }
    if (known->held == 0 && (known->is_safe || !is_cautious(guard))) {
        return publish_on_link(guard, known, bytes, len, options);
    }
    size_t size = sizeof(struct held) + len;
    struct held *message = guard->held_bytes + size <= HELD_BYTES_MAX ? malloc(size) : NULL;
    if (message == NULL) {
        return -ENOMEM;
    }
    *message = (struct held){.topic = known, .options = options, .len = len};
    if (len > 0) {
        memcpy(message->bytes, bytes, len);
    }
    TAILQ_INSERT_TAIL(&guard->held, message, entry);
    guard->held_bytes += size;
    known->held++;
    mqtt_guard_advance(guard);
    return 0;
}

void mqtt_guard_published(struct mqtt_guard *guard, const char *topic)
{
    struct guarded *known = (struct guarded *)channel_table_find(&guard->topics, topic);
    if (known == NULL) {
        return;
    }
    acquit(known);
    known->unanswered -= known->unanswered > 0;
    if (known->unanswered == 0 && known->delivery == ACTOR_DELIVERY_PENDING) {
        note_acknowledgement(known, guard->transport);
    }
}

void mqtt_guard_refused(struct mqtt_guard *guard, const char *topic, int code)
{
    struct guarded *known = (struct guarded *)channel_table_find(&guard->topics, topic);
    bool is_denial =
        code == MQTTREASONCODE_NOT_AUTHORIZED || code == MQTTREASONCODE_TOPIC_NAME_INVALID;
    if (known != NULL) {
        known->unanswered -= known->unanswered > 0;
        known->delivery = is_denial ? ACTOR_DELIVERY_DENIED : ACTOR_DELIVERY_LOST;
    }
}

int mqtt_guard_delivery(struct actor_transport *transport, const char *topic)
{
    const struct guarded *known =
        (struct guarded *)channel_table_find(&transport->guard.topics, topic);
    if (known == NULL) {
        return transport->guard.topics.count >= TOPICS_MAX ? ACTOR_DELIVERY_SENT
                                                           : ACTOR_DELIVERY_LOST;
    }
    if (known->strikes >= STRIKES_MAX) {
        return ACTOR_DELIVERY_DENIED;
    }
    return known->held > 0 ? ACTOR_DELIVERY_PENDING : (int)known->delivery;
}

static bool may_be_denial(int code)
{
    if (code == MQTT_SILENT || code == MQTT_NOT_READ) {
        return false;
    }
    return code <= MQTTREASONCODE_NOT_AUTHORIZED || code == MQTTREASONCODE_TOPIC_NAME_INVALID;
}

// Every unanswered topic needs a new trial, because the ACL may have changed. A broker handles
// messages in order, so the oldest one takes the blame.
static void blame_oldest(struct mqtt_guard *guard)
{
    struct guarded *topic, *oldest = NULL;
    CHANNEL_LIST_EACH(topic, guard->list)
    {
        if (topic->sent_ns == 0 || (uv_hrtime() - topic->sent_ns) / NS_PER_MS > SUSPECT_MS) {
            continue;
        }
        topic->is_safe = false;
        if (oldest == NULL || topic->sent_ns < oldest->sent_ns) {
            oldest = topic;
        }
    }
    if (oldest != NULL) {
        guard->has_suspicion = true;
        strike(guard, oldest);
    }
}

bool mqtt_guard_lost(struct mqtt_guard *guard, int code)
{
    if (may_evict(guard) && guard->trial != NULL) {
        note_eviction(guard);
        return true;
    }
    // A loss just after a second connection casts doubt on the result of the test.
    if (guard->second != SECOND_EVICTS && uv_now(guard->timer.loop) - guard->second_ms < TRIAL_MS) {
        guard->second = SECOND_UNKNOWN;
    }
    if (may_be_denial(code)) {
        blame_oldest(guard);
    }
    return false;
}

// A held state would be outdated after the outage. An event is kept, since its sender may already
// count it as delivered.
void mqtt_guard_down(struct mqtt_guard *guard)
{
    struct guarded *topic;
    // A broker that ends both connections has stopped, whatever the trial was sending.
    if (guard->trial != NULL && !TAILQ_EMPTY(&guard->held)) {
        TAILQ_FIRST(&guard->held)->topic->strikes = 0;
    }
    end_trial(guard);
    if (guard->second == SECOND_FAILS && wants_trials(guard)) {
        guard->second = SECOND_UNKNOWN;
    }
    CHANNEL_LIST_EACH(topic, guard->list)
    {
        if (topic->strikes >= STRIKES_MAX &&
            uv_now(guard->timer.loop) < topic->struck_ms + SUSPECT_MS) {
            topic->needs_trial = true;
        }
        topic->sent_ns = 0;
        topic->unanswered = 0;
        topic->delivery = ACTOR_DELIVERY_LOST;
    }
    for (struct held *message = TAILQ_FIRST(&guard->held), *next; message != NULL; message = next) {
        next = TAILQ_NEXT(message, entry);
        if (message->options.retain) {
            drop(guard, message);
        }
    }
}

void mqtt_guard_forgive(struct mqtt_guard *guard)
{
    struct guarded *topic;
    CHANNEL_LIST_EACH(topic, guard->list)
    {
        if (topic->strikes >= STRIKES_MAX) {
            topic->strikes = STRIKES_MAX - 1;
            topic->needs_trial = false;
        }
    }
}

void mqtt_guard_init(struct mqtt_guard *guard, struct actor_transport *transport,
                     const struct actor_transport_info *info)
{
    *guard = (struct mqtt_guard){.transport = transport, .info = info, .handles = 1};
    TAILQ_INIT(&guard->held);
    uv_timer_init(transport->config.loop, &guard->timer);
    guard->timer.data = guard;
}

static void on_timer_closed(uv_handle_t *timer)
{
    on_closed(timer->data);
}

void mqtt_guard_close(struct mqtt_guard *guard, void (*closed)(void *transport))
{
    guard->closed = closed;
    if (guard->tried != NULL) {
        drop(guard, guard->tried);
    }
    end_trial(guard);
    release(guard);
    channel_list_free(&guard->list);
    channel_table_free(&guard->topics);
    uv_close((uv_handle_t *)&guard->timer, on_timer_closed);
}
