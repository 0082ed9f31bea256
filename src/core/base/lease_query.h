// SPDX-License-Identifier: MIT
// Read-only queries about the lease (rules L1 to L6), for every layer of the core.
#ifndef CORE_BASE_LEASE_QUERY_H
#define CORE_BASE_LEASE_QUERY_H

#include "engine_state.h"

// Whether this node holds the leader's lease: either it leads, or it has stepped down and is
// waiting for its service to stop (rule L7).
bool holds_lease(const struct engine *e);

// Whether the application may still work under this node's lease: the node holds that, or has
// yielded and lets it run out (rule L7).
bool lease_covers_work(const struct engine *e);

// Whether this node's last `release` has promised another message (rule H5).
bool has_promised_heartbeat(const struct engine *e);

// Whether this node holds a lease that ends with the keepalive (rule J3). Voting removes that
// limit.
bool lease_needs_acks(const struct engine *e);

// The highest epoch (fencing token) that any leader is known to have used; 0 if none.
int64_t highest_epoch(const struct engine *e);

// Whether the lease state refers to the node, which must then stay in the node table.
bool lease_refers_to(const struct engine *e, node_id id);

// When this node's lease ends: at its regular expiry, or earlier if the connection's keepalive
// times out first (rule J3).
int64_t lease_until_ns(const struct engine *e);

// Returns until when the application may act as the steady leader, or 0 if this node is not that
// leader.
int64_t steady_until_ns(const struct engine *e);

// The length of this node's lease under the parameters in force.
int64_t lease_length_ns(const struct engine *e);

// Whether the lease rests on a server that all members share, and that delivers in one order to
// all. A Serf agent is no such server, and voting has its own rules.
bool leases_through_broker(const struct engine *e);

// Whether the steady leader needs a majority of votes (rule U1).
bool is_voting(const struct engine *e);

// Whether this node is one of an even number of voters.
bool uses_witness(const struct engine *e);

// Returns the position of the name among the voters, or -1.
int voter_index(const struct engine *e, struct name name);

// Identifies the list of voters, whatever its order. 0 if and only if voting is off.
uint32_t voters_hash(const struct engine *e);

// Returns the UNSAFE_* flags that this node itself has set.
uint32_t unsafe_flags(const struct engine *e);

// These functions return whether no take-over test is outstanding, and this node's PROOF_* flags
// (rule U7).
bool is_witness_proved(const struct engine *e);
uint32_t proof_flags(const struct engine *e);

// Whether the lease rules run. Under voting, having no link is only packet loss (rule U1).
bool lease_is_linked(const struct engine *e);

#endif
