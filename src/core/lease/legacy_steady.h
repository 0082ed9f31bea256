// SPDX-License-Identifier: MIT
// Compatibility with nodes of rules 3 and earlier, whose steady leader is the member that the turn
// leader names in its views (O1 to O3). This file can go when those rules are dropped.
#ifndef CORE_LEASE_LEGACY_STEADY_H
#define CORE_LEASE_LEGACY_STEADY_H

#include "core/base/engine_state.h"

void legacy_steady_init(struct engine *e);
void legacy_steady_link_down(struct engine *e);
void legacy_steady_turn_received(struct engine *e); // a beacon or `hist`

// Notes an `init`, a `vers` or a lease message.
void legacy_steady_message_received(struct engine *e, node_id sender, const struct message *m);

// Notes a view from another node. `is_lower`: the current view is newer.
void legacy_steady_view_received(struct engine *e, const struct message *view, bool is_lower,
                                 struct effects *fx);

// Fills in `steady` and `rules` of the view that this node publishes as the turn leader.
void legacy_steady_complete_view(struct engine *e, struct message *view);

// Notes that a node may be leading, even if no view naming it was received. `id` may be NODE_ABSENT
// or NODE_UNKNOWN.
void legacy_steady_may_lead(struct engine *e, node_id id);

// Whether, in a mixed group, this node would name a different steady leader than the last view did.
bool legacy_steady_name_is_outdated(const struct engine *e);

// When the turn leader repeats a new leader's name, or NEVER. A name counts only a gap after any
// other name.
int64_t legacy_steady_repeat_ns(const struct engine *e);

// O2: whether this node may start a claim, and whether it may continue a claim or the role.
bool legacy_steady_allows_claim(const struct engine *e);
bool legacy_steady_allows_lease(const struct engine *e);

// O2: the latest `until` that a renewal may set; NEVER in a group without older nodes.
int64_t legacy_steady_limit_ns(const struct engine *e);

// O3: when the role of every older node that a view has named is over.
int64_t legacy_steady_wait_end_ns(const struct engine *e);

// Reports an older node as the steady leader, a gap after it was named.
void legacy_steady_due(struct engine *e, struct effects *fx);

#endif
