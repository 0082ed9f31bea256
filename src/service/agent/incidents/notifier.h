// SPDX-License-Identifier: MIT
// Delivers incidents to hooks, webhooks and the topic, at least once. The queue is the history
// itself, so it outlasts a restart and a failover. Each receiver proceeds on its own, and none
// delays the hooks that start and stop a service.
#ifndef SERVICE_AGENT_INCIDENTS_NOTIFIER_H
#define SERVICE_AGENT_INCIDENTS_NOTIFIER_H

#include "exchange.h"

// Zero-initialize, and set the first two members.
struct notifier {
    struct agent_group *group;
    struct exchange *exchange;
    struct http_client *client; // NULL until a webhook needs it
    struct recipient *recipients;
    uint64_t tickets;
};

// Follows the group's settings; an unchanged hook keeps its progress. False: out of memory.
bool notifier_configure(struct notifier *notifier);

// Logs an entry and queues it, unless it is queued or sent.
void notifier_enqueue(struct notifier *notifier, struct incident *entry);

// Continues the deliveries. Returns when to call again, or INT64_MAX.
int64_t notifier_run(struct notifier *notifier);

// Returns a new array with each receiver's `name`, and the `error` of its last attempt.
json_t *notifier_describe(const struct notifier *notifier);

// Adds a cause for each hook that fails.
void notifier_add_causes(const struct notifier *notifier, struct causes *causes);

void notifier_close(struct notifier *notifier);

#endif
