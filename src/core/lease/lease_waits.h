// SPDX-License-Identifier: MIT
// Tracks other processes' leases. This node must not lead while any of them is running (rules L1,
// L5).
#ifndef CORE_LEASE_LEASE_WAITS_H
#define CORE_LEASE_LEASE_WAITS_H

#include "core/base/engine_state.h"

void lease_waits_init(struct engine *e);

// Notes a lease message from another process. Returns false for a duplicate or out-of-order
// message.
bool lease_waits_received(struct engine *e, node_id sender, const struct message *m);

// Records the sender of a heartbeat as the leader. Returns true if the leader or its epoch is new.
bool lease_waits_follow(struct engine *e, node_id sender, const struct message *heartbeat);

// Makes the leader's next heartbeat count as new.
void lease_waits_forget_epoch(struct engine *e);

void lease_waits_init_received(struct engine *e, node_id sender);

// Blocks this node's claims for a while, so that the successor named by the old leader can take
// over. The old leader calls this too (rule L5).
void lease_waits_for_successor(struct engine *e, node_id successor, const struct message *release);

// Call when this node has become the leader.
void lease_waits_lead(struct engine *e);

// Records that this node's lease has expired, which gives it the first chance to lead again after a
// broker outage (rule L9). This is needed because a hanging broker lets the lease expire before any
// disconnect is reported.
void lease_waits_lapse(struct engine *e);

void lease_waits_link_down(struct engine *e, bool was_leader);

// Starts a precautionary wait after a reconnect or a receive queue overflow, because another node
// may have taken the lease unnoticed.
void lease_waits_resume(struct engine *e);

// Lengthens that wait to a lease that another node's presence record states.
void lease_waits_stated(struct engine *e, int64_t length_ns);

// Returns when that precautionary wait ends.
int64_t connection_wait_end_ns(const struct engine *e);

// When all leases of other processes will have expired.
int64_t lease_waits_end_ns(const struct engine *e);

// When the last lease of another process expires, not counting the current leader's.
int64_t lease_waits_others_end_ns(const struct engine *e);

// Returns when the wait for the last lease that this node has heard of ends, or LONG_AGO_NS.
int64_t lease_waits_last_end_ns(const struct engine *e);

// The entry for the current leader's unexpired lease, or NULL.
const struct lease_wait *lease_waits_leader(const struct engine *e);

// Whether that leader is another process of this node's name, which has `nonce` (rule J5).
bool lease_waits_follows_namesake(const struct engine *e, uint64_t nonce);

// Returns when the lease of that leader ends at the latest, or 0 if there is no such leader.
int64_t lease_waits_leader_until_ns(const struct engine *e);

// The earliest time at which a known leader's lease expires; NEVER if there is no such lease.
int64_t lease_waits_timeout_ns(const struct engine *e);

// Processes one expired lease of another leader. Returns that leader if it has probably failed: it
// has been silent for a gap although this node's connection worked. Otherwise returns NODE_ABSENT.
node_id lease_waits_take_timed_out(struct engine *e);

#endif
