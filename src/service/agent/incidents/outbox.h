// SPDX-License-Identifier: MIT
// Delivers incidents to hooks, webhooks and the topic, at least once. The queue is the history
// itself, so it outlasts a restart and a failover. Each receiver proceeds on its own, and none
// delays the hooks that start and stop a service.
#ifndef SERVICE_AGENT_INCIDENTS_OUTBOX_H
#define SERVICE_AGENT_INCIDENTS_OUTBOX_H

#include "exchange.h"

// Zero-initialize, and set the first two members.
struct outbox {
    struct agent_group *group;
    struct exchange *exchange;
    struct recipient *recipients;
    uint64_t tickets;
};

// Follows the group's settings; an unchanged hook keeps its progress. False: out of memory.
bool outbox_configure(struct outbox *outbox);

// Logs an entry and queues it, unless it is queued or sent. An agent that never leads only queues
// the entries from its file.
void outbox_enqueue(struct outbox *outbox, struct incident *entry);

// Continues the deliveries. Returns when to call again, or INT64_MAX.
int64_t outbox_run(struct outbox *outbox);

// Returns a new array with each receiver's `name`, and the `error` of its last attempt.
json_t *outbox_describe(const struct outbox *outbox);

// Adds a cause for each hook that fails.
void outbox_add_causes(const struct outbox *outbox, struct causes *causes);

void outbox_close(struct outbox *outbox);

#endif
