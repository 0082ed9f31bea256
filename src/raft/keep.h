// SPDX-License-Identifier: MIT
// Q1: tracks changes to the persistent state (term, vote and log) and which changes are durable.
#ifndef RAFT_KEEP_H
#define RAFT_KEEP_H

#include "raft_state.h"

void raft_log_durable_init(struct raft *r, const struct raft_saved *saved);
// Appends an entry loaded from the store, which is durable already.
void raft_log_restore(struct raft *r, const struct raft_entry *entry);

// Records a change of the term or the vote.
void raft_log_record_term_vote(struct raft *r);
// Requires raft_log_has_capacity().
void raft_log_record_append(struct raft *r, const struct raft_entry *entry);
// Truncates the log after `last`.
void raft_log_record_truncate(struct raft *r, uint64_t last);
// Discards the whole log in favour of a snapshot received from the leader.
void raft_log_record_reset(struct raft *r, uint64_t index, uint64_t term);
// Compacts the log up to `index`, which a durable snapshot covers.
void raft_log_record_compact(struct raft *r, uint64_t index);

void raft_log_on_stored(struct raft *r, const struct raft_save *save);

#endif
