// SPDX-License-Identifier: MIT
#include "witness_connection.h"

#include "paho.h"
#include "transports/common/host.h"
#include "transports/mqtt/net/tls_watch.h"
#include "transports/mqtt/net/witness_probe.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

enum {
    CONNECT_TIMEOUT_S = 3,
    SHUTDOWN_MS = 500,   // how long a close waits for the Paho library to shut down
    REFUSAL_FIRST = 128, // the lowest reason code with which a broker refuses a subscription
};

// Opaque to the host, like the state of a transport.
struct witness {
    struct actor_transport_config config;
    struct mqtt_worker *worker;
    uv_async_t wakeup;
    uv_timer_t timer;
    struct witness_probe probe;
    int handles, keepalive_s;
    unsigned generation; // of the current connection or attempt; 0: none
    bool is_closing;
    char topic[160];
    char tried[64]; // the address of that attempt
};

static struct witness *witness_of(struct actor_transport *transport)
{
    return (struct witness *)transport;
}

static void report_down(struct witness *witness, const char *reason)
{
    witness->generation = 0;
    witness->config.host_ops->down(witness->config.host, reason);
}

// A refused subscription is a response too, so the witness needs no access rights.
static void handle(struct witness *witness, const struct mqtt_item *item)
{
    const struct actor_transport_config *config = &witness->config;
    char reason[2 * MQTT_REASON_MAX];
    if (item->type == MQTT_CONNECT) {
        snprintf(witness->probe.unanswered, sizeof witness->probe.unanswered, "%s",
                 item->code < 0 ? witness->tried : "");
    }
    if (item->type == MQTT_CONNECT && item->code == 0) {
        mqtt_meter_follow(&witness->probe.meter, item->fd, item->port);
        witness_probe_note_login(&witness->probe, item->text);
        config->host_ops->up(config->host);
    } else if (item->type == MQTT_CONNECT && item->code > 0) {
        mqtt_describe_refusal(item->code, config->user, reason, sizeof reason);
        report_down(witness, reason);
    } else if (item->type == MQTT_CONNECT || item->type == MQTT_LOST) {
        report_down(witness, item->text);
    } else if (item->type == MQTT_SUBSCRIBE && (item->code == 0 || item->code >= REFUSAL_FIRST)) {
        config->host_ops->proof(config->host, item->sent_ns);
    }
}

static void on_closed(uv_handle_t *handle)
{
    struct witness *witness = handle->data;
    const struct actor_transport_config config = witness->config;
    if (--witness->handles == 0) {
        free(witness);
        config.host_ops->closed(config.host);
    }
}

static void finish(uv_timer_t *timer)
{
    struct witness *witness = timer->data;
    mqtt_worker_free(witness->worker);
    uv_close((uv_handle_t *)&witness->wakeup, on_closed);
    uv_close((uv_handle_t *)&witness->timer, on_closed);
    uv_close((uv_handle_t *)&witness->probe.timer, on_closed);
}

static void on_worker_events(uv_async_t *async)
{
    struct witness *witness = async->data;
    struct mqtt_items items = TAILQ_HEAD_INITIALIZER(items);
    uint64_t overrun = 0;
    bool is_alive = mqtt_worker_collect(witness->worker, &items, &overrun);
    for (struct mqtt_item *item = TAILQ_FIRST(&items), *next; item != NULL; item = next) {
        next = TAILQ_NEXT(item, entry);
        if (!witness->is_closing && item->generation == witness->generation) {
            handle(witness, item);
        }
        free(item);
    }
    if (!is_alive) {
        finish(&witness->timer);
    }
}

static void on_closed_unopened(uv_handle_t *wakeup)
{
    free(wakeup->data);
}

int mqtt_witness_open(struct actor_transport **opened, const struct actor_transport_config *config,
                      struct mqtt_broker broker, int keepalive_s)
{
    struct witness *witness = calloc(1, sizeof *witness);
    if (witness == NULL || uv_async_init(config->loop, &witness->wakeup, on_worker_events) != 0) {
        free(witness);
        return -ENOMEM;
    }
    witness->config = host_copy_config(config);
    witness->keepalive_s = keepalive_s;
    witness->wakeup.data = witness->timer.data = witness->probe.timer.data = witness;
    snprintf(witness->topic, sizeof witness->topic, "%s" MQTT_NOOP_TOPIC, config->prefix);
    broker.client_id = config->client_id;
    broker.will = witness->topic;
    broker.is_urgent = true;
    witness->worker = mqtt_worker_start(&broker, &witness->wakeup);
    if (witness->worker == NULL) {
        uv_close((uv_handle_t *)&witness->wakeup, on_closed_unopened);
        return -ENOMEM;
    }
    uv_timer_init(config->loop, &witness->timer);
    uv_timer_init(config->loop, &witness->probe.timer);
    witness->handles = 3;
    if (host_has_all_ops(config) && config->host_ops->probed != NULL &&
        !mqtt_paho_follows_proxy(&broker)) {
        witness_probe_start(&witness->probe, &witness->config, &broker);
    }
    *opened = (struct actor_transport *)witness;
    return 0;
}

static void report_no_memory(uv_timer_t *timer)
{
    report_down(timer->data, "out of memory");
}

// MQTT 3.1.1 has all that is needed, and spares the steady leader a negotiation.
int mqtt_witness_connect(struct actor_transport *transport, const char *group)
{
    struct witness *witness = witness_of(transport);
    struct mqtt_connect_params params = {.version = MQTT_3_1_1,
                                         .will = MQTT_WILL_NONE,
                                         .keepalive_s = witness->keepalive_s,
                                         .timeout_s = CONNECT_TIMEOUT_S};
    (void)group;
    if (witness->probe.config != NULL) {
        memcpy(params.address, witness->probe.address, sizeof params.address);
        memcpy(witness->tried, params.address, sizeof witness->tried);
    }
    witness->generation = mqtt_worker_connect(witness->worker, &params);
    if (witness->generation == 0) {
        uv_timer_start(&witness->timer, report_no_memory, 0, 0);
    }
    mqtt_worker_flush(witness->worker);
    return 0;
}

void mqtt_witness_disconnect(struct actor_transport *transport, const char *group)
{
    (void)group;
    witness_of(transport)->generation = 0;
    mqtt_worker_disconnect(witness_of(transport)->worker);
}

// Every usable broker responds to a SUBSCRIBE, and repeating one costs it nothing.
void mqtt_witness_request(struct actor_transport *transport)
{
    struct witness *witness = witness_of(transport);
    mqtt_worker_subscribe(witness->worker, witness->topic, false);
    mqtt_worker_flush(witness->worker);
}

const char *mqtt_witness_address(const struct actor_transport *transport)
{
    return ((const struct witness *)transport)->probe.address;
}

void mqtt_witness_count_bytes(struct actor_transport *transport, uint64_t *sent, uint64_t *received)
{
    const struct mqtt_traffic traffic = mqtt_meter_read(&witness_of(transport)->probe.meter);
    *sent = traffic.sent;
    *received = traffic.received;
}

enum actor_tls_state mqtt_witness_tls_state(struct actor_transport *transport, char *text,
                                            size_t size)
{
    const struct witness_probe *probe = &witness_of(transport)->probe;
    return tls_state_of(&probe->session, &probe->broker, text, size);
}

void mqtt_witness_close(struct actor_transport *transport, bool orderly)
{
    struct witness *witness = witness_of(transport);
    (void)orderly;
    witness->is_closing = true;
    witness_probe_stop(&witness->probe);
    uv_update_time(witness->config.loop);
    uv_timer_start(&witness->timer, finish, SHUTDOWN_MS, 0);
    mqtt_worker_stop(witness->worker, 0);
}
