// SPDX-License-Identifier: MIT
// Sets the replica's cluster: by joining one, by a bootstrap, or by force after a loss of quorum.
#include "replica_internal.h"

#include <assert.h>
#include <sodium.h>

// A member without a cluster joins the sender's cluster, because a leader sends Raft traffic only
// to nodes that it has added. Returns whether both are now in the same cluster.
bool replica_join_cluster(struct replica *m, uint64_t from)
{
    uint64_t cluster = mesh_cluster(m->mesh, from);
    if (m->me.cluster == 0 && cluster != 0 &&
        (m->me.bootstrap_vote == 0 || m->me.bootstrap_vote == cluster)) {
        m->me.cluster = cluster;
        m->has_news_of_me = true;
        mesh_set_cluster(m->mesh, cluster);
    }
    return m->me.cluster != 0 && (cluster == 0 || cluster == m->me.cluster);
}

uint64_t replica_bootstrap_vote(const struct replica *m)
{
    return m->me.bootstrap_vote;
}

void replica_cast_bootstrap_vote(struct replica *m, uint64_t cluster)
{
    m->me.bootstrap_vote = cluster;
    m->has_news_of_me = true;
    replica_wake(m);
}

bool replica_is_bootstrap_vote_durable(const struct replica *m, uint64_t cluster)
{
    return m->stored_promise == cluster;
}

// Restarts Raft in the cluster `me.cluster`, from a snapshot of the current objects.
static void start_cluster(struct replica *m, const struct raft_snapshot *snapshot)
{
    m->me.vote = 0;
    m->has_news_of_me = true;
    raft_driver_init(m, snapshot, true);
    m->stored_snapshot = 0;
    snapshots_install(&m->snapshots, snapshot, NULL);
    mesh_set_cluster(m->mesh, m->me.cluster);
    replica_wake(m);
}

bool replica_bootstrap(struct replica *m, uint64_t cluster, const uint64_t *ids, uint32_t count)
{
    struct raft_snapshot first = {.index = 1, .term = 1};
    assert(m->me.cluster == 0 && count <= RAFT_VOTERS_MAX);
    if (m->is_writing || m->snapshots.stage != SNAPSHOTS_IDLE) {
        return false;
    }
    for (uint32_t i = 0; i < count; i++) {
        first.members.list[first.members.count++] = (struct raft_member){ids[i], true};
    }
    m->me.cluster = cluster;
    m->me.term = 1;
    start_cluster(m, &first);
    return true;
}

bool replica_force_new_cluster(struct replica *m)
{
    if (m->me.cluster == 0 || m->is_writing || m->snapshots.stage != SNAPSHOTS_IDLE) {
        return false;
    }
    // The commit index is never stored, so a restarted member does not know it. The whole log is
    // therefore applied, which may include calls that were never acknowledged.
    raft_driver_apply(m, raft_last(m->raft));
    struct raft_snapshot metadata = {.index = m->applied, .term = raft_term(m->raft)};
    metadata.members = (struct raft_members){.count = 1, .list = {{m->me.id, true}}};
    m->me.term = raft_term(m->raft) + 1;
    randombytes_buf(&m->me.cluster, sizeof m->me.cluster);
    start_cluster(m, &metadata);
    return true;
}
