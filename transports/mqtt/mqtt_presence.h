// SPDX-License-Identifier: MIT
// Presence over MQTT (PROTOCOL.md H1). Each agent publishes a retained message on PREFIX/@/NODE,
// and its will clears the message.
//
// A broker restored from disk keeps retained messages but loses the wills, so retained presence may
// be stale. Such nodes are queried, a few at a time, and a node that does not announce itself again
// is reported gone.
#ifndef TRANSPORTS_MQTT_MQTT_PRESENCE_H
#define TRANSPORTS_MQTT_MQTT_PRESENCE_H

#include "asyncactor/transport.h"

struct mqtt_presence;

// Publishes to a topic; called only while up. `expiry_s` is the MQTT 5 message expiry, 0 for never.
typedef void mqtt_presence_send_fn(void *context, const char *topic, const void *bytes, size_t len,
                                   bool retain, unsigned expiry_s);

// Requests an acknowledgement from the broker; called only while up. The result is passed to
// mqtt_presence_acked().
typedef void mqtt_presence_request_ack_fn(void *context);

// Returns NULL when out of memory. `config` is borrowed. `context` is passed to every callback.
struct mqtt_presence *mqtt_presence_new(const struct actor_transport_config *config,
                                        mqtt_presence_send_fn *send,
                                        mqtt_presence_request_ack_fn *request_ack, void *context);
// Frees the object asynchronously, then calls closed().
void mqtt_presence_close(struct mqtt_presence *presence, void (*closed)(void *context));

const char *mqtt_presence_topic(const struct mqtt_presence *presence); // this node's topic

const char *mqtt_presence_filter(const struct mqtt_presence *presence); // matches all nodes

// Sets this node's announcement. Returns 0 or a negative errno.
int mqtt_presence_announce(struct mqtt_presence *presence, const char *about);

// `has_retain` means that the broker supports retained messages; otherwise this node queries all
// peers. A node that does not respond is reported gone only after more than `keepalive_s`.
void mqtt_presence_up(struct mqtt_presence *presence, bool has_retain, int keepalive_s);
void mqtt_presence_down(struct mqtt_presence *presence);
void mqtt_presence_withdraw(struct mqtt_presence *presence); // withdraws this node, if up

// Reports that the broker has acknowledged a publish to `topic`.
void mqtt_presence_published(struct mqtt_presence *presence, const char *topic);
// Reports that the broker has acknowledged a packet sent at `sent_ns` (CLOCK_BOOTTIME).
void mqtt_presence_acked(struct mqtt_presence *presence, int64_t sent_ns);

// Returns whether the broker forwards queries but not announcements or wills. Artemis 2.57 does
// this to MQTT 5 clients: a wildcard filter receives no message published with the retain flag.
bool mqtt_presence_is_withheld(const struct mqtt_presence *presence);

// Returns whether there are many unconfirmed presences, so that many nodes may be about to send the
// same messages.
bool mqtt_presence_is_crowded(const struct mqtt_presence *presence);

// Handles a message and returns true if `topic` is a presence topic. `retained` is the retain flag.
bool mqtt_presence_receive(struct mqtt_presence *presence, const char *topic, const void *bytes,
                           size_t len, bool retained);

#endif
