// SPDX-License-Identifier: MIT
#include "keep.h"

#include <assert.h>

void keep_init(struct raft *r, const struct raft_saved *saved)
{
    entries_init(&r->keep.log, &r->config);
    entries_reset(&r->keep.log, saved->snapshot.index, saved->snapshot.term);
    r->keep.stored = saved->snapshot.index;
}

void keep_restore(struct raft *r, const struct raft_entry *entry)
{
    entries_append(&r->keep.log, entry);
    r->keep.stored = r->keep.log.last;
}

void keep_promise(struct raft *r)
{
    r->keep.promise_seq = ++r->keep.seq;
}

void keep_append(struct raft *r, const struct raft_entry *entry)
{
    entries_append(&r->keep.log, entry);
    r->keep.seq++;
}

void keep_cut(struct raft *r, uint64_t last)
{
    entries_cut(&r->keep.log, last);
    r->keep.cut_seq = ++r->keep.seq;
    r->keep.stored = r->keep.stored < last ? r->keep.stored : last;
}

void keep_reset(struct raft *r, uint64_t index, uint64_t term)
{
    entries_reset(&r->keep.log, index, term);
    r->keep.cut_seq = ++r->keep.seq;
    r->keep.stored = 0;
}

void keep_drop(struct raft *r, uint64_t index)
{
    entries_drop(&r->keep.log, index);
    r->keep.stored = r->keep.stored > index ? r->keep.stored : index;
}

// A transaction that started before a truncation wrote entries that may have been replaced, so its
// `last` is ignored.
void keep_stored(struct raft *r, const struct raft_save *save)
{
    assert(save->seq <= r->keep.seq);
    r->keep.stored_seq = save->seq;
    if (save->seq >= r->keep.cut_seq && save->last > r->keep.stored) {
        assert(save->last <= r->keep.log.last);
        r->keep.stored = save->last;
    }
}
