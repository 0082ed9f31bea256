// SPDX-License-Identifier: MIT
#include "configuration.h"

#include "voters.h"

void roll_reset(struct raft *r, const struct raft_snapshot *snapshot)
{
    r->roll.index = snapshot->index;
    r->roll.members = r->roll.before = snapshot->members;
}

// Finds the latest configuration at or before `index`, falling back to the snapshot's. Returns the
// index of that configuration.
static uint64_t find(const struct raft *r, uint64_t index, struct raft_members *members)
{
    for (; index > r->keep.log.base; index--) {
        struct raft_entry entry = entries_get(&r->keep.log, index);
        if (entry.kind == RAFT_MEMBERS && voters_read(members, entry.data, entry.len)) {
            return index;
        }
    }
    *members = r->roll.before;
    return r->keep.log.base;
}

static void note_vote(struct raft *r)
{
    struct raft_members before;
    uint64_t index = r->roll.index > r->keep.log.base ? r->roll.index - 1 : r->keep.log.base;
    find(r, index, &before);
    r->roll.had_vote = voters_has(&before, r->config.id);
}

void roll_appended(struct raft *r)
{
    struct raft_entry entry = entries_get(&r->keep.log, r->keep.log.last);
    if (entry.kind == RAFT_MEMBERS && voters_read(&r->roll.members, entry.data, entry.len)) {
        r->roll.index = r->keep.log.last;
        note_vote(r);
    }
}

void roll_cut(struct raft *r)
{
    if (r->roll.index > r->keep.log.last) {
        r->roll.index = find(r, r->keep.log.last, &r->roll.members);
        note_vote(r);
    }
}

void roll_at(const struct raft *r, uint64_t index, struct raft_members *members)
{
    if (index >= r->roll.index) {
        *members = r->roll.members;
    } else {
        find(r, index, members);
    }
}

void roll_drop(struct raft *r, uint64_t index)
{
    struct raft_members before;
    roll_at(r, index, &before);
    r->roll.before = before;
}
