// SPDX-License-Identifier: MIT
#include "reconfigure.h"

#include "configuration.h"
#include "leader.h"

// Returns whether a membership change may start. The majorities of two configurations overlap only
// if they differ by at most one voter, so the previous change must be committed. An entry of this
// term must be committed too, because another member's log may hold a competing uncommitted change
// from an earlier leader. A lease that only an earlier configuration has promised would not survive
// a second change (rule Q11).
static bool may_change(const struct raft *r)
{
    return leader_has_committed_in_term(r) && r->committed >= r->configuration.index &&
           r->transfer.to == 0 && leader_voters_back_lease(r);
}

// Returns whether a majority of the voters in `members` have intact data. Voters that are
// recovering from data loss do not count, so without that majority the new member list could never
// be committed (rule Q12).
static bool has_able_majority(const struct raft *r, const struct raft_members *members)
{
    uint32_t able = 0;
    for (uint32_t i = 0; i < members->count; i++) {
        const struct progress *peer = leader_progress(r, members->list[i].id);
        able += members->list[i].votes && (peer == NULL || !peer->awaits_release);
    }
    return able > configuration_voter_count(members) / 2;
}

enum raft_result reconfigure_propose(struct raft *r, uint64_t id, enum raft_role role)
{
    uint8_t bytes[CONFIGURATION_BYTES_MAX];
    struct raft_members members = r->configuration.members;
    if (r->term.state != STATE_LEADER) {
        return RAFT_NOT_LEADER;
    }
    if (!may_change(r)) {
        return RAFT_CHANGING;
    }
    enum raft_result result = configuration_change(&members, id, role);
    if (result != RAFT_ACCEPTED) {
        return result;
    }
    if (!has_able_majority(r, &members)) {
        return RAFT_CHANGING;
    }
    uint32_t len = configuration_encode(&members, bytes);
    if (!raft_log_has_capacity(&r->durable.log, len, false)) {
        return RAFT_BUSY;
    }
    leader_append(r, &(struct raft_entry){.type = RAFT_MEMBERS, .len = len, .data = bytes});
    leader_on_configuration(r);
    return RAFT_ACCEPTED;
}
