// SPDX-License-Identifier: MIT
// Presence on an MQTT broker (PROTOCOL.md H1): a retained message of each agent on PREFIX/@/NODE,
// which its will clears. A broker that was restored from its disk has lost the wills. Messages that
// it has kept are doubted: a node that does not announce itself again is gone after 10 s, of
// many a few at a time.
#ifndef TRANSPORTS_MQTT_PRESENCE_H
#define TRANSPORTS_MQTT_PRESENCE_H

#include "asyncactor/transport.h"

struct mqtt_presence;

// Publishes to a topic, while up. `expiry_s`: until a broker with MQTT 5 forgets it; 0: never.
typedef void mqtt_presence_send_fn(void *context, const char *topic, const void *bytes, size_t len,
                                   bool retain, unsigned expiry_s);

// Asks the broker for a confirmation, while up; mqtt_presence_proved() tells of it.
typedef void mqtt_presence_prove_fn(void *context);

// NULL without memory. The configuration is borrowed; `context` is that of all the functions.
struct mqtt_presence *mqtt_presence_new(const struct actor_transport_config *config,
                                        mqtt_presence_send_fn *send, mqtt_presence_prove_fn *prove,
                                        void *context);
// Frees it, and then calls closed().
void mqtt_presence_close(struct mqtt_presence *presence, void (*closed)(void *context));

const char *mqtt_presence_topic(const struct mqtt_presence *presence); // this node's

const char *mqtt_presence_filter(const struct mqtt_presence *presence); // everybody's

// Sets the text that this node announces. Returns 0 or a negative errno.
int mqtt_presence_announce(struct mqtt_presence *presence, const char *about);

// is_kept: the broker keeps presences for newcomers; else this node asks the others for theirs.
// A node that does not answer is reported gone only after more than keepalive_s.
void mqtt_presence_up(struct mqtt_presence *presence, bool is_kept, int keepalive_s);
void mqtt_presence_down(struct mqtt_presence *presence);
void mqtt_presence_take_back(struct mqtt_presence *presence); // while up: this node leaves

// The broker has taken what was published there.
void mqtt_presence_published(struct mqtt_presence *presence, const char *topic);
// The broker has confirmed a packet that was sent then (CLOCK_BOOTTIME).
void mqtt_presence_proved(struct mqtt_presence *presence, int64_t sent_ns);

// Whether the broker passes questions on, but no presences and no wills. Artemis 2.57 does that to
// clients of MQTT 5: a filter with a wildcard gets no message that was published to be retained.
bool mqtt_presence_is_withheld(const struct mqtt_presence *presence);

// Whether the broker keeps the presences of many that may all be about to say the same.
bool mqtt_presence_is_crowded(const struct mqtt_presence *presence);

// Whether the topic is one of these; then that has been dealt with. `kept`: by the broker.
bool mqtt_presence_heard(struct mqtt_presence *presence, const char *topic, const void *bytes,
                         size_t len, bool kept);

#endif
