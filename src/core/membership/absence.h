// SPDX-License-Identifier: MIT
// Announced absence (rule S5): a member that leaves keeps its rank in the member list until its
// announced return time.
#ifndef CORE_MEMBERSHIP_ABSENCE_H
#define CORE_MEMBERSHIP_ABSENCE_H

#include "core/base/engine_state.h"

void absence_init(struct engine *e);

// Sets how long from now this node may be absent; 0 withdraws the announcement.
void absence_announce(struct engine *e, int64_t span_ns);

// Records the absence that a node has announced; 0 means none.
void absence_received(struct engine *e, node_id id, uint32_t away_s);

// Call when a node disappears. Returns true if the node has announced this absence.
bool absence_begins(struct engine *e, node_id id);

// Call when a message from the node arrives again.
void absence_ends(struct engine *e, node_id id);

// Adopts the absences listed in a received member list.
void absence_adopt(struct engine *e, const struct members *members, struct effects *fx);

// Writes each member's remaining absence in rank order and returns `seconds`, or NULL if no member
// is absent. Times are rounded down so that they do not grow as nodes relay them.
const uint32_t *absence_list_remaining(const struct engine *e, uint32_t seconds[MEMBERS_MAX]);
int64_t absence_due_ns(const struct engine *e);

// Returns a node whose absence has expired, or NODE_ABSENT.
node_id absence_next_expired(struct engine *e);

#endif
