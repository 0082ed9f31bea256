// SPDX-License-Identifier: MIT
// Detects dead members on a transport without presence notifications (rule H5). Each member
// promises the time of its next lease message. One that is overdue is asked to respond, and expires
// if it does not.
#ifndef CORE_MEMBERSHIP_LIVENESS_H
#define CORE_MEMBERSHIP_LIVENESS_H

#include "core/base/engine_state.h"

// On Serf, a longer keepalive is chosen to save traffic, and the node makes no promise.
#define GOSSIP_KEEPALIVE_MAX_NS (10 * NS_PER_S)

// The time between a member's heartbeats, on Serf and elsewhere.
int64_t liveness_gossip_interval_ns(const struct params *params, int64_t members);
int64_t liveness_interval_ns(int64_t lease_ns, int64_t members);

void liveness_init(struct engine *e);

// Whether this node asks and responds. One that has never joined only listens.
bool liveness_may_respond(const struct engine *e);

// Makes this node send member heartbeats although it takes no part in elections.
void liveness_volunteer(struct engine *e);

// Sets the number of other groups that share the transport. It applies from the next promise.
void liveness_set_other_groups(struct engine *e, uint32_t count);

// Adds this node's promise and question to an outgoing lease message.
void liveness_complete(struct engine *e, struct message *m);

// On Serf, withdraws the promise of the sender's previous process. Call before the failure detector
// records the nonce.
void liveness_vers_received(struct engine *e, const struct message *vers);

// Handles a lease message or an `init` that the node's current process has sent itself.
void liveness_received(struct engine *e, node_id sender, const struct message *m);

// Looks for overdue members, and lets one expire. Call only from a timer, when nothing is left to
// read.
void liveness_check(struct engine *e, struct effects *fx);

// When this node has to send a lease message: to keep its promise, to ask or to respond.
int64_t liveness_send_ns(const struct engine *e);

int64_t liveness_due_ns(const struct engine *e);

#endif
