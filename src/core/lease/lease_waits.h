// SPDX-License-Identifier: MIT
// Tracks other processes' leases. This node must not lead while any of them is running (rules L1,
// L5, L6).
#ifndef CORE_LEASE_LEASE_WAITS_H
#define CORE_LEASE_LEASE_WAITS_H

#include "core/base/engine_state.h"

void lease_waits_init(struct engine *e);

// Notes a lease message from another process. Returns false for a duplicate or out-of-order
// message.
bool lease_waits_received(struct engine *e, node_id sender, const struct message *m);

// Records the sender of a heartbeat as the leader. Returns true if the leader or its epoch is new.
bool lease_waits_follow(struct engine *e, node_id sender, const struct message *heartbeat);

// Starts a wait that gives the old leader's named successor time to take over. The old leader waits
// too (rule L5).
void lease_waits_for_successor(struct engine *e, node_id successor, const struct message *release);

// Call when this node has become the leader.
void lease_waits_lead(struct engine *e);

// Records that this node's own lease has expired. If a broker hangs, that happens before the link
// is reported as down (rule L9).
void lease_waits_lapse(struct engine *e);

// A presence notification reports the process as gone (rule L6). `incarnation` may be 0: any
// process.
void lease_waits_gone(struct engine *e, node_id id, uint64_t incarnation);

// Starts a precautionary wait after a reconnect or a receive queue overflow, because another node
// may have taken the lease unnoticed.
void lease_waits_resume(struct engine *e);

void lease_waits_link_down(struct engine *e, bool was_leader);

// When the last lease of another process expires. A forced claim ignores processes that are
// reported as gone.
int64_t lease_waits_end_ns(const struct engine *e, bool is_forced);

// When the last lease of another process expires, not counting the current leader's.
int64_t lease_waits_others_end_ns(const struct engine *e);

// The entry for the current leader's unexpired lease, or NULL.
const struct lease_wait *lease_waits_leader(const struct engine *e);

// When the next leader's lease times out; NEVER if no leader is awaited.
int64_t lease_waits_timeout_ns(const struct engine *e);

// Handles one lease timeout. Returns the leader if it has also been silent for a gap (the maximum
// latency) while this node's link worked, else NODE_ABSENT.
node_id lease_waits_take_timed_out(struct engine *e);

#endif
