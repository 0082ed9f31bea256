// SPDX-License-Identifier: MIT
// A separate MQTT connection that only publishes events (--events-to), for groups whose own
// transport is not MQTT.
#ifndef DAEMON_AGENT_EVENTS_LINK_H
#define DAEMON_AGENT_EVENTS_LINK_H

#include "daemon/agent/module.h"

struct events_link;

// Opens the link if the settings name an endpoint; otherwise `*link` stays NULL. Errors are logged.
enum status events_link_open(struct events_link **link, struct agent *agent);

// Returns the connection on which to publish events: that of --events-to, or the agent's main
// connection if `link` is NULL.
struct actor_link *events_link_of(struct events_link *link, const struct agent *agent);

struct brokers {
    bool exists, is_up;
    uint64_t outages;
};
struct brokers events_link_brokers(const struct actor_link *link);

// Whether the link's only transport is a broker.
bool events_link_is_one_broker(const struct actor_link *link);

// Sets a function that is called after each connect.
void events_link_on_up(struct events_link *link, void (*on_up)(void *context), void *context);

// Returns the message on this connection's presence topic, or NULL if it has none yet.
const char *events_link_about(const struct events_link *link);

// Removes the link from the agent's loop before that loop ends. NULL is allowed.
void events_link_stop(struct events_link *link);

// Flushes published messages for at most two seconds, and frees the link. NULL is allowed.
void events_link_free(struct events_link *link);

#endif
