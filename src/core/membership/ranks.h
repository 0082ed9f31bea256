// SPDX-License-Identifier: MIT
// Tracks which nodes count as members (rule S1), and their ranks in the current member list.
#ifndef CORE_MEMBERSHIP_RANKS_H
#define CORE_MEMBERSHIP_RANKS_H

#include "core/base/engine_state.h"

// Returns the size in bytes of the array that holds the member list's node ids. It has up to twice
// as many entries as the node table, because a received list may name enough new nodes to replace
// the whole table.
size_t ranks_bytes(uint32_t allocated);
void ranks_init(struct engine *e, void *memory);
void ranks_relocate(struct engine *e, void *memory);

// Starts a new member list with `count` empty positions.
void ranks_begin(struct engine *e, uint32_t count);

// Puts a node at position `rank` of the member list, counted from 1.
void ranks_assign(struct engine *e, node_id id, uint32_t rank);

// Re-evaluates whether a node counts as a member. Returns true if that has changed.
bool ranks_update_member(struct engine *e, node_id id);

// Re-evaluates whether a node is a member. If that has changed, this node gives up its index,
// because a new member list will follow.
void ranks_update_and_invalidate(struct engine *e, node_id id, struct effects *fx);

// Whether a member list exists and all its members are in the node table.
bool ranks_are_known(const struct engine *e);

// Treats all nodes that a received member list omits as non-members (rule S1).
void ranks_exclude_unlisted(struct engine *e);

// Treats a node as a non-member until ranks_readmit(), because the member list omits it.
void ranks_exclude(struct engine *e, node_id id);

// Counts a node as a member again although a member list omitted it, because it has shown that it
// is alive.
void ranks_readmit(struct engine *e, node_id id);

// Removes a node from the member list. Call before evicting it from the node table.
void ranks_forget(struct engine *e, node_id id);

#endif
