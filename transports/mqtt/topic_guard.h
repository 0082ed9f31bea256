// SPDX-License-Identifier: MIT
// Keeps a denied optional topic from costing the link its connection, and so the node its roles.
//
// Many brokers disconnect a client whose publish they deny, and MQTT has no way to ask first. A
// cautious link therefore sends the first message of each topic over a short-lived second
// connection, the trial. A link is cautious if it is urgent, or once it has lost its connection
// just after such a message. A topic that ends two connections in a row counts as denied.
//
// Some brokers end a login's first connection when a second arrives. A trial without a message
// tests that, and its result also applies to the link's clients.
#ifndef TRANSPORTS_MQTT_TOPIC_GUARD_H
#define TRANSPORTS_MQTT_TOPIC_GUARD_H

#include "paho_worker.h"
#include "transports/common/channel_table.h"

#include <uv.h>

// Whether the broker accepts a second connection.
enum second { SECOND_UNKNOWN, SECOND_WORKS, SECOND_FAILS, SECOND_EVICTS };

// Private to topic_guard.c.
struct mqtt_guard {
    struct actor_transport *transport;
    const struct actor_transport_info *info;
    struct channel_entry *list;
    struct channel_table topics;
    TAILQ_HEAD(, held) held;
    size_t held_bytes;
    enum second second;
    enum { CLIENT_NONE, CLIENT_ADMITTED, CLIENT_REFUSED } client; // the last one that has asked
    bool is_test_requested;
    uint64_t second_ms;            // uv_now() time at which a second connection last began
    struct actor_transport *trial; // NULL: none
    bool is_trial_up, has_suspicion;
    bool has_evicted;   // the last test has ended the link's connection
    struct held *tried; // the message that the trial has sent; NULL: none
    bool is_refused;    // the broker has refused it
    uv_timer_t timer;
    int handles; // the timer, and trials that have not closed
    void (*closed)(void *transport);
};

void mqtt_guard_init(struct mqtt_guard *guard, struct actor_transport *transport,
                     const struct actor_transport_info *info);

// Like mqtt_publish(), but may hold the message back. Returns -EACCES for a denied topic.
int mqtt_guard_publish(struct mqtt_guard *guard, const char *topic, const void *bytes, size_t len,
                       struct mqtt_publish_options options);

// Implements delivery() of actor_transport_info.
int mqtt_guard_delivery(struct actor_transport *transport, const char *topic);

// Starts the next trial, if one is due. Call when the link has connected or become urgent.
void mqtt_guard_advance(struct mqtt_guard *guard);

// Implements test_login() of actor_plain_ops.
void mqtt_guard_request_test(struct actor_transport *transport);

// Starts the test if it is due. Returns true while it runs; the link must not report up until then.
bool mqtt_guard_run_test(struct mqtt_guard *guard);

// Call before each attempt of a second connection. Returns false if that would evict the link.
bool mqtt_guard_admit_second(struct mqtt_guard *guard, const struct actor_transport *second);

// Events of the link's own connection. mqtt_guard_lost() precedes mqtt_guard_down(), unless this
// node ends the connection, and returns whether the test explains the loss.
void mqtt_guard_published(struct mqtt_guard *guard, const char *topic);
void mqtt_guard_refused(struct mqtt_guard *guard, const char *topic, int code);
bool mqtt_guard_lost(struct mqtt_guard *guard, int code);
void mqtt_guard_down(struct mqtt_guard *guard);

// Gives all denied topics another trial.
void mqtt_guard_forgive(struct mqtt_guard *guard);

// Publishes the held messages, since a closing link has no role to lose. Later calls closed() with
// the transport.
void mqtt_guard_close(struct mqtt_guard *guard, void (*closed)(void *transport));

#endif
