// SPDX-License-Identifier: MIT
#include "pair.h"
#include "base/util/time_units.h"

#include <string.h>

enum {
    // The members of any other cluster answer the restarted node's discovery within this time.
    DISCOVERY_S = 1,
    PRESENT_S = 25, // a running node announces itself at least this often
    RETRY_MS = 100,
};

// Returns the other member if there are exactly two and both vote, or else NULL. With an observer,
// the other voter could have promoted it and committed entries without this member.
static const struct neighbour *find_partner(const struct replica *replica,
                                            const struct neighbours *others)
{
    bool is_committed;
    const struct raft_members *members = raft_members(replica_raft(replica), &is_committed);
    const struct raft_member *list = members->list;
    uint64_t id = replica_id(replica);
    if (members->count != 2 || !list[0].votes || !list[1].votes ||
        (list[0].id != id && list[1].id != id)) {
        return NULL;
    }
    return discovery_find(others, list[0].id == id ? list[1].id : list[0].id);
}

// Returns whether a third node is in a cluster. The partner may have removed this member and added
// that node, which would then have newer data.
static bool has_third_node(const struct neighbours *others, const char *partner, int64_t now_ns)
{
    for (uint32_t i = 0; i < others->count; i++) {
        const struct neighbour *peer = others->list[i];
        if (peer->hello.cluster != 0 && peer->last_hello_ns != 0 &&
            now_ns - peer->last_hello_ns < PRESENT_S * NS_PER_S &&
            strcmp(peer->name, partner) != 0) {
            return true;
        }
    }
    return false;
}

// Returns the connected node without a cluster that has taken the absent partner's name, or NULL.
static const struct neighbour *find_successor(const struct replica *replica,
                                              const struct neighbours *others, int64_t now_ns)
{
    const struct raft *raft = replica_raft(replica);
    const struct neighbour *partner = find_partner(replica, others);
    if (partner == NULL || partner->is_up || raft_leader(raft) != 0 || raft_is_catching_up(raft) ||
        has_third_node(others, partner->name, now_ns)) {
        return NULL;
    }
    const struct neighbour *peer = discovery_find_by_name(others, partner->name);
    return peer->is_up && peer->hello.cluster == 0 && peer->hello.may_vote ? peer : NULL;
}

const struct neighbour *pair_poll(struct pair *pair, struct replica *replica,
                                  const struct neighbours *others, int64_t now_ns)
{
    const struct neighbour *successor = find_successor(replica, others, now_ns);
    if (successor == NULL) {
        pair->successor = 0;
        return NULL;
    }
    if (pair->successor != successor->hello.id) {
        *pair = (struct pair){successor->hello.id, now_ns + raft_promise_ns(replica_raft(replica)) +
                                                       DISCOVERY_S * NS_PER_S};
    }
    if (now_ns >= pair->due_ns && replica_force_new_cluster(replica, pair->successor)) {
        return successor;
    }
    replica_schedule_poll(replica,
                          now_ns < pair->due_ns ? pair->due_ns : now_ns + RETRY_MS * NS_PER_MS);
    return NULL;
}
