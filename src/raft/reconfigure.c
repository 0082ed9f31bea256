// SPDX-License-Identifier: MIT
#include "reconfigure.h"

#include "leader.h"
#include "voters.h"

// The majorities of two configurations overlap only if they differ by at most one voter, so the
// previous change must be committed. An entry of this term must be committed too, because another
// member's log may hold a competing uncommitted change from an earlier leader.
static bool may_change(const struct raft *r)
{
    return lead_is_sure(r) && r->committed >= r->roll.index && r->transfer.to == 0;
}

enum raft_refusal change_members(struct raft *r, uint64_t id, enum raft_role role)
{
    uint8_t bytes[VOTERS_BYTES_MAX];
    struct raft_members members = r->roll.members;
    if (r->term.office != LEADS) {
        return RAFT_NOT_LEADER;
    }
    if (!may_change(r)) {
        return RAFT_CHANGING;
    }
    enum raft_refusal refusal = voters_change(&members, id, role);
    if (refusal != RAFT_TAKEN) {
        return refusal;
    }
    uint32_t len = voters_write(&members, bytes);
    if (!entries_has_room(&r->keep.log, len, false)) {
        return RAFT_BUSY;
    }
    lead_append(r, &(struct raft_entry){.kind = RAFT_MEMBERS, .len = len, .data = bytes});
    lead_fit_roll(r);
    return RAFT_TAKEN;
}
