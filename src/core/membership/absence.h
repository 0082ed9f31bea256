// SPDX-License-Identifier: MIT
// Planned absence (rule S5): a member can announce that it will be away, for example for a restart.
// It then keeps its position in the member list until the announced time has passed.
#ifndef CORE_MEMBERSHIP_ABSENCE_H
#define CORE_MEMBERSHIP_ABSENCE_H

#include "core/base/engine_state.h"

void absence_init(struct engine *e);

// Announces that this node may be absent for the next `span_ns`; 0 cancels the announcement.
void absence_announce(struct engine *e, int64_t span_ns);

// Records the absence that a node has announced; 0 means none.
void absence_received(struct engine *e, node_id id, uint32_t away_s);

// Call when a node disappears. Returns true if the node has announced this absence.
bool absence_begins(struct engine *e, node_id id);

// Call when a message from the node arrives again.
void absence_ends(struct engine *e, node_id id);

// Records the other members' planned absences from a received member list.
void absence_adopt(struct engine *e, const struct members *members, struct effects *fx);

// Writes each member's remaining absence time to `seconds`, in list order. Returns `seconds`, or
// NULL if no member is absent. Times are rounded down, so that they do not grow as nodes pass them
// on.
const uint32_t *absence_list_remaining(const struct engine *e, uint32_t seconds[MEMBERS_MAX]);
int64_t absence_due_ns(const struct engine *e);

// Returns a node whose absence has expired, or NODE_ABSENT.
node_id absence_next_expired(struct engine *e);

#endif
