// SPDX-License-Identifier: MIT
// Tracks other processes' leases. Each lease causes a wait, during which this node must not lead
// (L1, L5, L6).
#ifndef CORE_LEASE_LEASE_WAITS_H
#define CORE_LEASE_LEASE_WAITS_H

#include "core/base/engine_state.h"

void lease_waits_init(struct engine *e);

// Notes a lease message from another process. Returns false for a duplicate or out-of-order
// message.
bool lease_waits_received(struct engine *e, node_id sender, const struct message *m);

// Notes a current heartbeat. Returns whether it shows a new leader or epoch, to be reported.
bool lease_waits_follow(struct engine *e, node_id sender, const struct message *heartbeat);

// L5: starts a wait for the successor named in a release, including this node's own release.
void lease_waits_for_successor(struct engine *e, node_id successor, const struct message *release);

// This node has become the leader.
void lease_waits_lead(struct engine *e);

// L9: records that this node's lease has run out, which precedes the link-down if a broker hangs.
void lease_waits_lapse(struct engine *e);

// L6: a presence notification reports the process as gone. `incarnation` may be 0: any process.
void lease_waits_gone(struct engine *e, node_id id, uint64_t incarnation);

// Messages may have been missed until now: the link came up, or the receive queue overflowed.
void lease_waits_resume(struct engine *e);

void lease_waits_link_down(struct engine *e, bool was_leader);

// When the last wait ends. A forced claim does not wait for processes that are reported as gone.
int64_t lease_waits_end_ns(const struct engine *e, bool is_forced);

// When the last wait ends, ignoring the wait for the current leader.
int64_t lease_waits_others_end_ns(const struct engine *e);

// The running wait for the current leader, or NULL.
const struct lease_wait *lease_waits_leader(const struct engine *e);

// When the next leader's lease times out; NEVER if no leader is awaited.
int64_t lease_waits_timeout_ns(const struct engine *e);

// Handles one lease timeout. Returns the leader if it has also been silent for a gap while this
// node's link worked, else NODE_ABSENT.
node_id lease_waits_take_timed_out(struct engine *e);

#endif
