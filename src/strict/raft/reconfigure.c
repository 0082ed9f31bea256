// SPDX-License-Identifier: MIT
#include "reconfigure.h"

#include "configuration.h"
#include "leader.h"

// Returns whether the leader may start a membership change. All of these must hold:
//  - The previous change is committed. Old and new majorities are sure to overlap only if the
//    member lists differ by at most one voter.
//  - An entry of this term is committed. Until then, another member may hold a competing change
//    from an earlier leader.
//  - No leadership transfer is in progress.
//  - A majority of the current voters backs the leader's lease. A lease backed only by former
//    voters would be unsafe after a second change (rule Q11).
static bool may_change(const struct raft *r)
{
    return leader_has_committed_in_term(r) && r->committed >= r->configuration.index &&
           r->transfer.to == 0 && leader_voters_back_lease(r);
}

// Returns whether the leader can count on a member to store the next entry (rule Q27).
static bool is_able(const struct raft *r, uint64_t id)
{
    if (id == r->config.id) {
        return true;
    }

    // A node that is not a member yet has never responded.
    const struct progress *peer = leader_progress(r, id);
    if (peer == NULL) {
        return false;
    }

    // A voter that is recovering from data loss does not count (rule Q12).
    if (peer->awaits_release) {
        return false;
    }
    if (peer->is_disconnected) {
        return false;
    }

    // The heartbeat's own time counts, because its response may have waited in a queue.
    return peer->round_ns != 0 && r->now_ns - peer->round_ns < r->config.election_ns;
}

// Returns 0 if most voters of a proposed member list are able, and otherwise one that is not. A
// list applies as soon as it is logged, so one that cannot be committed would stop the cluster.
static uint64_t find_missing_voter(const struct raft *r, const struct raft_members *members)
{
    uint32_t able = 0;
    uint64_t missing = 0;
    for (uint32_t i = 0; i < members->count; i++) {
        if (!members->list[i].votes) {
            continue;
        }
        if (is_able(r, members->list[i].id)) {
            able++;
        } else {
            missing = members->list[i].id;
        }
    }
    return able > configuration_voter_count(members) / 2 ? 0 : missing;
}

uint64_t raft_missing_voter(const struct raft *r, uint64_t id, enum raft_role role)
{
    struct raft_members members = r->configuration.members;
    if (r->term.state != STATE_LEADER ||
        configuration_change(&members, id, role) != RAFT_ACCEPTED) {
        return 0;
    }
    return find_missing_voter(r, &members);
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
    if (find_missing_voter(r, &members) != 0) {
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
