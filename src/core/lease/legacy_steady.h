// SPDX-License-Identifier: MIT
// Compatibility with older releases (protocol version 3 and earlier), which have no leases. In
// those releases the rotating leader nominates the long-term ("steady") leader in the member lists
// that it publishes (rules O1 to O3). Remove this file when they are no longer supported.
#ifndef CORE_LEASE_LEGACY_STEADY_H
#define CORE_LEASE_LEGACY_STEADY_H

#include "core/base/engine_state.h"

void legacy_steady_init(struct engine *e);
void legacy_steady_link_down(struct engine *e);
// Call when a message arrives that says whose turn it is.
void legacy_steady_turn_received(struct engine *e);

// Updates what is known about the sender's lease support, from a join, status or lease message.
void legacy_steady_message_received(struct engine *e, node_id sender, const struct message *m);

// Handles the leader nomination in a received member list. `is_lower` means that the list is
// outdated.
void legacy_steady_view_received(struct engine *e, const struct message *view, bool is_lower,
                                 struct effects *fx);

// Fills in the nominated leader and the protocol version in the member list that this node
// publishes.
void legacy_steady_complete_view(struct engine *e, struct message *view);

// Records that a node may be the steady leader, even if this node has not seen it nominated. Does
// nothing for NODE_ABSENT and NODE_UNKNOWN.
void legacy_steady_may_lead(struct engine *e, node_id id);

// Whether, in a group with nodes of older releases, this node would nominate a different steady
// leader than the last member list did.
bool legacy_steady_name_is_outdated(const struct engine *e);

// When to repeat the nomination of a new leader, or NEVER. The repeat is needed because the
// nominated node ignores a nomination that arrives within the maximum latency after a different
// one.
int64_t legacy_steady_repeat_ns(const struct engine *e);

// Whether this node may start a claim for leadership, and whether it may keep its claim or lease.
// In a group with older releases, both require that this node is the nominated leader (rule O2).
bool legacy_steady_allows_claim(const struct engine *e);
bool legacy_steady_allows_lease(const struct engine *e);

// The latest time to which this node may extend its lease; NEVER in a group without nodes of older
// releases (rule O2).
int64_t legacy_steady_limit_ns(const struct engine *e);

// When all nominated nodes of older releases have certainly stopped leading (rule O3).
int64_t legacy_steady_wait_end_ns(const struct engine *e);

// Emits the event that a node of an older release is the steady leader, one maximum latency after
// that node was nominated.
void legacy_steady_due(struct engine *e, struct effects *fx);

#endif
