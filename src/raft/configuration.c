// SPDX-License-Identifier: MIT
#include "configuration.h"

#include "voters.h"

void configuration_reset(struct raft *r, const struct raft_snapshot *snapshot)
{
    r->configuration.index = snapshot->index;
    r->configuration.members = r->configuration.before = snapshot->members;
}

// Finds the latest configuration at or before `index`, falling back to the snapshot's. Returns the
// index of that configuration.
static uint64_t find(const struct raft *r, uint64_t index, struct raft_members *members)
{
    for (; index > r->keep.log.base; index--) {
        struct raft_entry entry = raft_log_get(&r->keep.log, index);
        if (entry.type == RAFT_MEMBERS && configuration_decode(members, entry.data, entry.len)) {
            return index;
        }
    }
    *members = r->configuration.before;
    return r->keep.log.base;
}

static void note_vote(struct raft *r)
{
    struct raft_members before;
    uint64_t index =
        r->configuration.index > r->keep.log.base ? r->configuration.index - 1 : r->keep.log.base;
    find(r, index, &before);
    r->configuration.was_voter = configuration_has_voter(&before, r->config.id);
}

void configuration_on_append(struct raft *r)
{
    struct raft_entry entry = raft_log_get(&r->keep.log, r->keep.log.last);
    if (entry.type == RAFT_MEMBERS &&
        configuration_decode(&r->configuration.members, entry.data, entry.len)) {
        r->configuration.index = r->keep.log.last;
        note_vote(r);
    }
}

void configuration_on_truncate(struct raft *r)
{
    if (r->configuration.index > r->keep.log.last) {
        r->configuration.index = find(r, r->keep.log.last, &r->configuration.members);
        note_vote(r);
    }
}

void configuration_at(const struct raft *r, uint64_t index, struct raft_members *members)
{
    if (index >= r->configuration.index) {
        *members = r->configuration.members;
    } else {
        find(r, index, members);
    }
}

void configuration_on_compact(struct raft *r, uint64_t index)
{
    struct raft_members before;
    configuration_at(r, index, &before);
    r->configuration.before = before;
}
