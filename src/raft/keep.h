// SPDX-License-Identifier: MIT
// Q1: tracks changes to the persistent state (term, vote and log) and which changes are durable.
#ifndef RAFT_KEEP_H
#define RAFT_KEEP_H

#include "raft_state.h"

void keep_init(struct raft *r, const struct raft_saved *saved);
// Appends an entry loaded from the store, which is durable already.
void keep_restore(struct raft *r, const struct raft_entry *entry);

// Records a change of the term or the vote.
void keep_promise(struct raft *r);
// Requires entries_has_room().
void keep_append(struct raft *r, const struct raft_entry *entry);
// Truncates the log after `last`.
void keep_cut(struct raft *r, uint64_t last);
// Discards the whole log in favour of a snapshot received from the leader.
void keep_reset(struct raft *r, uint64_t index, uint64_t term);
// Compacts the log up to `index`, which a durable snapshot covers.
void keep_drop(struct raft *r, uint64_t index);

void keep_stored(struct raft *r, const struct raft_save *save);

#endif
