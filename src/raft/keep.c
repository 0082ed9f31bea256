// SPDX-License-Identifier: MIT
#include "keep.h"

#include <assert.h>

void raft_log_durable_init(struct raft *r, const struct raft_saved *saved)
{
    raft_log_init(&r->keep.log, &r->config);
    raft_log_reset(&r->keep.log, saved->snapshot.index, saved->snapshot.term);
    r->keep.stored = saved->snapshot.index;
}

void raft_log_restore(struct raft *r, const struct raft_entry *entry)
{
    raft_log_append(&r->keep.log, entry);
    r->keep.stored = r->keep.log.last;
}

void raft_log_record_term_vote(struct raft *r)
{
    r->keep.term_vote_seq = ++r->keep.seq;
}

void raft_log_record_append(struct raft *r, const struct raft_entry *entry)
{
    raft_log_append(&r->keep.log, entry);
    r->keep.seq++;
}

void raft_log_record_truncate(struct raft *r, uint64_t last)
{
    raft_log_truncate(&r->keep.log, last);
    r->keep.truncate_seq = ++r->keep.seq;
    r->keep.stored = r->keep.stored < last ? r->keep.stored : last;
}

void raft_log_record_reset(struct raft *r, uint64_t index, uint64_t term)
{
    raft_log_reset(&r->keep.log, index, term);
    r->keep.truncate_seq = ++r->keep.seq;
    r->keep.stored = 0;
}

void raft_log_record_compact(struct raft *r, uint64_t index)
{
    raft_log_compact(&r->keep.log, index);
    r->keep.stored = r->keep.stored > index ? r->keep.stored : index;
}

// A transaction that started before a truncation wrote entries that may have been replaced, so its
// `last` is ignored.
void raft_log_on_stored(struct raft *r, const struct raft_save *save)
{
    assert(save->seq <= r->keep.seq);
    r->keep.stored_seq = save->seq;
    if (save->seq >= r->keep.truncate_seq && save->last > r->keep.stored) {
        assert(save->last <= r->keep.log.last);
        r->keep.stored = save->last;
    }
}
