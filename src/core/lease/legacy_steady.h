// SPDX-License-Identifier: MIT
// Compatibility with older releases (protocol version 3 and earlier), which have no leases. In
// those releases the turn holder nominates the steady leader in the member lists that it publishes
// (rules O1 to O3). Remove this file when they are no longer supported.
#ifndef CORE_LEASE_LEGACY_STEADY_H
#define CORE_LEASE_LEGACY_STEADY_H

#include "core/base/engine_state.h"

void legacy_steady_init(struct engine *e);
void legacy_steady_link_down(struct engine *e);
// Call when a message arrives that says which node is the turn holder.
void legacy_steady_turn_received(struct engine *e);

// Updates what is known about the sender's lease support, from a join, status or lease message.
void legacy_steady_message_received(struct engine *e, node_id sender, const struct message *m);

// Lets the deputy conclude that all members support leases while it has no member list yet, because
// the leader of a mixed group names no deputy (rule O1).
void legacy_steady_heartbeat_received(struct engine *e, const struct message *heartbeat);

// Processes the leader that a received member list names. `is_lower` means that the list is older
// than the current one.
void legacy_steady_view_received(struct engine *e, const struct message *view, bool is_lower,
                                 struct effects *fx);

// Completes an outgoing member list with the node that older releases should accept as leader, and
// with the protocol version that all candidates support.
void legacy_steady_complete_view(struct engine *e, struct message *view);

// Records that a node may be acting as steady leader, even if this node has seen no member list
// that names it. Does nothing for NODE_ABSENT and NODE_UNKNOWN.
void legacy_steady_may_lead(struct engine *e, node_id id);

// Whether the next member list should name a different steady leader than the last one did. Always
// false unless the group includes older releases, which learn their leader from that list.
bool legacy_steady_name_is_outdated(const struct engine *e);

// Returns when to resend the member list that names a new leader, or NEVER. The named node ignores
// the first copy if a list naming another node arrived less than the maximum latency before.
int64_t legacy_steady_repeat_ns(const struct engine *e);

// Whether this node may try to become leader, and whether it may continue to try or to lead. In a
// group with older releases, both require that the member list names this node as leader (rule O2).
bool legacy_steady_allows_claim(const struct engine *e);
bool legacy_steady_allows_lease(const struct engine *e);

// Returns the latest time to which this node may extend its lease. Only groups that include older
// releases have such a limit; otherwise the result is NEVER (rule O2).
int64_t legacy_steady_limit_ns(const struct engine *e);

// Returns the time by which every node of an older release has certainly stopped acting as leader
// (rule O3).
int64_t legacy_steady_wait_end_ns(const struct engine *e);

// Tells the application that a node of an older release is the steady leader, one maximum latency
// after a member list has named that node.
void legacy_steady_due(struct engine *e, struct effects *fx);

#endif
