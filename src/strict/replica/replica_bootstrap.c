// SPDX-License-Identifier: MIT
// Makes the replica part of a cluster: joins an existing cluster, starts a new one, or forces a
// new cluster after the quorum is lost.
#include "base/os/clock.h"
#include "replica_internal.h"

#include <assert.h>
#include <sodium.h>

// Adopts the sender's cluster id if this member has none. That is safe because a leader sends Raft
// messages only to nodes that it has added. Returns whether both are now in the same cluster.
bool replica_join_cluster(struct replica *r, uint64_t from)
{
    uint64_t cluster = mesh_cluster(r->mesh, from);
    if (r->me.cluster == 0 && cluster != 0) {
        r->me.cluster = cluster;
        r->is_metadata_dirty = true;
        mesh_set_cluster(r->mesh, cluster);
    }
    return r->me.cluster != 0 && (cluster == 0 || cluster == r->me.cluster);
}

uint64_t replica_bootstrap_vote(const struct replica *r)
{
    return r->me.bootstrap_vote;
}

// Starts a new cluster, whose id the caller has put in r->me.cluster. Raft is reinitialized, and
// the objects' current state becomes the cluster's first snapshot. Unless `is_new`, the member
// waits as after a restart before it campaigns.
static void start_cluster(struct replica *r, const struct raft_snapshot *snapshot, bool is_new)
{
    r->me.vote = 0;
    r->is_metadata_dirty = true;
    raft_driver_init(r, snapshot, is_new);
    r->stored_snapshot = 0;
    snapshots_install(&r->snapshots, snapshot, NULL);
    mesh_set_cluster(r->mesh, r->me.cluster);
    replica_wake(r);
}

bool replica_bootstrap(struct replica *r, uint64_t cluster, const uint64_t *ids, uint32_t count)
{
    struct raft_snapshot first = {.index = 1, .term = 1};
    assert(r->me.cluster == 0 && count <= RAFT_VOTERS_MAX);
    if (r->is_writing || r->snapshots.stage != SNAPSHOTS_IDLE) {
        return false;
    }
    for (uint32_t i = 0; i < count; i++) {
        first.members.list[first.members.count++] = (struct raft_member){ids[i], true};
    }
    r->me.cluster = cluster;
    r->me.term = 1;
    start_cluster(r, &first, true);
    return true;
}

// Returns the first log index or term for a cluster that replaces a lost cluster. The value must
// exceed any that the lost cluster reached, so that lock tokens keep increasing (rule Q17). It is
// therefore taken from the clock: Unix milliseconds times `per_ms`, a rate that no cluster reaches.
// If the clock is unset or gives no more than `last`, returns `last` plus one hour's worth.
static uint64_t outrun(uint64_t last, uint64_t per_ms)
{
    const int64_t plausible_ms = INT64_C(1735689600000); // 2025-01-01
    const uint64_t hour_ms = UINT64_C(3600000);
    int64_t now_ms = clock_realtime_ms();
    // Use the wall clock only if its value is plausible. The upper bound keeps the result well
    // below RAFT_NUMBER_MAX, so that it can still grow.
    bool is_set = now_ms > plausible_ms && (uint64_t)now_ms < RAFT_NUMBER_MAX / 2000;
    uint64_t now = is_set ? (uint64_t)now_ms * per_ms : 0;
    return now > last ? now : last + hour_ms * per_ms;
}

bool replica_force_new_cluster(struct replica *r, uint64_t partner)
{
    if (r->me.cluster == 0 || raft_last(r->raft) == 0 || r->is_writing ||
        r->snapshots.stage != SNAPSHOTS_IDLE) {
        return false;
    }
    // Apply the whole log, even entries that may never have been committed or acknowledged. A
    // restarted member cannot tell which were, because the commit index is not stored.
    raft_driver_apply(r, raft_last(r->raft));
    struct raft_snapshot metadata = {.index = outrun(r->applied, 1000),
                                     .term = outrun(raft_term(r->raft), 1)};
    metadata.members = (struct raft_members){.count = 1, .list = {{r->me.id, true}}};
    if (partner != 0) {
        metadata.members.list[metadata.members.count++] = (struct raft_member){partner, true};
    }
    r->me.term = metadata.term + 1;
    randombytes_buf(&r->me.cluster, sizeof r->me.cluster);
    // A partner adopts the cluster id from the first vote request, so leave time to store that id.
    start_cluster(r, &metadata, partner == 0);
    return true;
}
