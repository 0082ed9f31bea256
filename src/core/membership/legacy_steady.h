// SPDX-License-Identifier: MIT
// Compatibility with nodes of rules 3 and earlier, whose steady leader is the member that the turn
// leader names in its views (O1 to O3). This file can go when those rules are dropped.
#ifndef CORE_OLDER_H
#define CORE_OLDER_H

#include "core/base/engine_state.h"

void older_init(struct engine *e);
void older_link_down(struct engine *e);

// Notes an `init`, a `vers` or a lease message.
void older_message_heard(struct engine *e, node_id sender, const struct message *m);

// Notes a view from another node. `is_lower`: the current view is newer.
void older_view_heard(struct engine *e, const struct message *view, bool is_lower,
                      struct effects *fx);

// Fills in `steady` and `rules` of the view that this node publishes as the turn leader.
void older_complete_view(struct engine *e, struct message *view);

// Notes that a node may be leading, even if no view naming it was received. `id` may be NODE_ABSENT
// or NODE_UNKNOWN.
void older_may_lead(struct engine *e, node_id id);

// Whether, in a mixed group, this node would name a different steady leader than the last view did.
bool older_name_is_outdated(const struct engine *e);

// When the turn leader repeats a new leader's name, or NEVER. A name counts only a gap after any
// other name.
int64_t older_repeat_ns(const struct engine *e);

// O2: whether this node may start a claim, and whether it may continue a claim or the role.
bool older_allows_claim(const struct engine *e);
bool older_allows_lease(const struct engine *e);

// O2: the latest `until` that a renewal may set; NEVER in a group without older nodes.
int64_t older_limit_ns(const struct engine *e);

// O3: when the role of every older node that a view has named is over.
int64_t older_wait_end_ns(const struct engine *e);

// Reports an older node as the steady leader, a gap after it was named.
void older_due(struct engine *e, struct effects *fx);

#endif
