// SPDX-License-Identifier: MIT
// Tracks which nodes are online over MQTT (rule H1). Each node publishes an announcement, its
// retained presence record, on PREFIX/@/NODE. Its will clears that record. This file responds to
// queries; the host decides whom to ask, and what silence means (rule H4).
#ifndef TRANSPORTS_MQTT_MQTT_PRESENCE_H
#define TRANSPORTS_MQTT_MQTT_PRESENCE_H

#include "transports/transports.h"

struct mqtt_presence;

// Callback that publishes a message; called only while the link is up. `expiry_s` is the MQTT 5
// message expiry, or 0 for no expiry.
typedef void mqtt_presence_send_fn(void *context, const char *topic, const void *bytes, size_t len,
                                   bool retain, unsigned expiry_s);

// Returns NULL when out of memory. `config` is borrowed. `context` is passed to every callback.
struct mqtt_presence *mqtt_presence_new(const struct actor_transport_config *config,
                                        mqtt_presence_send_fn *send, void *context);
// Frees the object asynchronously, then calls closed().
void mqtt_presence_close(struct mqtt_presence *presence, void (*closed)(void *context));

// Lets the host take part in checking the announcements. `ops` is borrowed.
void mqtt_presence_watch(struct mqtt_presence *presence, const struct transport_record_ops *ops);

// Returns the topic of this node's announcement.
const char *mqtt_presence_topic(const struct mqtt_presence *presence);

// Returns the topic filter that matches the announcements of all nodes.
const char *mqtt_presence_filter(const struct mqtt_presence *presence);

// Sets and publishes the JSON text in which this node describes itself to its peers. Returns 0 or a
// negative errno.
int mqtt_presence_announce(struct mqtt_presence *presence, const char *about);

// Publishes this node's announcement when the link comes up. If the broker has no retained messages
// (`has_retain` is false), also requests the announcements of all peers.
void mqtt_presence_up(struct mqtt_presence *presence, bool has_retain);
void mqtt_presence_down(struct mqtt_presence *presence);
// Clears this node's presence message on the broker, if the link is up.
void mqtt_presence_withdraw(struct mqtt_presence *presence);

// Reports that the broker has acknowledged a publish to `topic`.
void mqtt_presence_published(struct mqtt_presence *presence, const char *topic);

// Returns whether the broker forwards queries but not announcements or wills. Artemis 2.57 does
// this to MQTT 5 clients: a wildcard filter receives no message published with the retain flag.
bool mqtt_presence_is_withheld(const struct mqtt_presence *presence);

// Returns whether the broker has retained the announcements of many nodes. These may be starting at
// once, and be about to send the same test packets as this node.
bool mqtt_presence_is_crowded(const struct mqtt_presence *presence);

// Handles a message and returns true if `topic` is a presence topic. `retained` is the retain flag.
bool mqtt_presence_receive(struct mqtt_presence *presence, const char *topic, const void *bytes,
                           size_t len, bool retained);

#endif
