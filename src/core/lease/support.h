// SPDX-License-Identifier: MIT
// Decides which of two steady leaders has kept more members, and so stays (rule L4).
#ifndef CORE_LEASE_SUPPORT_H
#define CORE_LEASE_SUPPORT_H

#include "core/base/engine_state.h"

// Whether a member has confirmed a heartbeat of this term, and that backing has not ended.
bool support_is_backed(const struct engine *e);

// Whether this leader's backing is old, and no member is left that could renew it.
bool support_has_ended(const struct engine *e);

// Whether this leader lacks backing, and so requests a confirmation from each deputy that it names.
bool support_is_wanted(const struct engine *e);

// Returns the member to ask for backing: `deputy` if that may confirm, or another, or NODE_ABSENT.
node_id support_choose_member(const struct engine *e, node_id deputy);

// Sets `alone` and `backed` in a heartbeat whose `deputy` and `confirm` are set.
void support_describe(const struct engine *e, struct message *heartbeat);

// Whether this leader has more support than `rival`, the sender of `heartbeat`.
bool support_exceeds(const struct engine *e, node_id rival, const struct message *heartbeat);

// Whether the sender of `heartbeat` has succeeded this leader, and has not received its new epoch.
bool support_shows_successor(const struct engine *e, const struct message *heartbeat);

#endif
