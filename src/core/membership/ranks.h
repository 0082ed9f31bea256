// SPDX-License-Identifier: MIT
// Tracks which nodes count as members (S1), and their ranks in the current view.
#ifndef CORE_MEMBERSHIP_RANKS_H
#define CORE_MEMBERSHIP_RANKS_H

#include "core/base/engine_state.h"

// Returns the memory size in bytes for a view's ranks. A received view may add as many nodes as the
// node table holds; if the table is full, some of them are evicted at once.
size_t ranks_bytes(uint32_t allocated);
void ranks_init(struct engine *e, void *memory);
void ranks_relocate(struct engine *e, void *memory);

// Starts a view of `count` members, with all ranks unassigned.
void ranks_begin(struct engine *e, uint32_t count);

// Assigns a rank, counted from 1.
void ranks_assign(struct engine *e, node_id id, uint32_t rank);

// Re-evaluates whether a node counts as a member. Returns true if that has changed.
bool ranks_update_member(struct engine *e, node_id id);

// Like ranks_update_member(), and gives up the index on a change.
void ranks_update_and_invalidate(struct engine *e, node_id id, struct effects *fx);

// Whether a view exists and all its members are in the node table.
bool ranks_are_known(const struct engine *e);

// S1: adopts a received view's membership by excluding all nodes that the view does not list.
void ranks_exclude_unlisted(struct engine *e);

// Lifts that exclusion, because the node has shown that it is alive.
void ranks_readmit(struct engine *e, node_id id);

// Removes a node from the ranks before its eviction from the node table.
void ranks_forget(struct engine *e, node_id id);

#endif
