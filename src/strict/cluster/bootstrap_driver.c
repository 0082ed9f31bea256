// SPDX-License-Identifier: MIT
// Runs the bootstrap: exchanges the votes of bootstrap.h, or creates a single-member cluster.
#include "bootstrap_driver.h"
#include "strict/replica/raft_codec.h"
#include "util/byte_order.h"
#include "util/time_units.h"

#include <sodium.h>

// Returns whether another node of the group has announced a cluster.
static bool sees_cluster(const struct membership *m)
{
    for (uint32_t i = 0; i < m->others.count; i++) {
        if (m->others.list[i]->hello.cluster != 0) {
            return true;
        }
    }
    return false;
}

bool bootstrap_driver_create_alone(struct membership *m, int64_t now_ns)
{
    struct replica *replica = m->config.replica;
    uint64_t id = replica_id(replica), cluster;
    if (replica_cluster(replica) != 0 || replica_bootstrap_vote(replica) != 0 || sees_cluster(m)) {
        return false;
    }
    if (m->probe_count == 0 || now_ns < m->first_probe_ns + NS_PER_S) {
        replica_schedule_poll(replica, m->probe_count == 0 ? now_ns + NS_PER_S / 10
                                                           : m->first_probe_ns + NS_PER_S);
        return true;
    }
    randombytes_buf(&cluster, sizeof cluster);
    if (replica_bootstrap(replica, cluster | 1, &id, 1)) {
        membership_schedule_hello(m);
    }
    return true;
}

static void send_vote(const struct membership *m)
{
    uint8_t cluster[8];
    uv_buf_t body = uv_buf_init((char *)cluster, sizeof cluster);
    be_store(cluster, m->bootstrap.cluster, sizeof cluster);
    for (uint32_t i = 0; i < m->bootstrap.expect; i++) {
        if (m->bootstrap.list[i] != replica_id(m->config.replica)) {
            mesh_send(replica_mesh(m->config.replica), m->bootstrap.list[i], FRAME_BOOTSTRAP_VOTE,
                      &body, 1);
        }
    }
}

bool bootstrap_driver_receive_vote(struct membership *m, uint64_t from, const uint8_t *body,
                                   size_t len)
{
    if (len == 8) {
        bootstrap_record_vote(&m->bootstrap, from, be_load(body, 8));
        replica_schedule_poll(m->config.replica, replica_now_ns());
    }
    return len == 8;
}

// Lists the connected nodes that have no cluster and the same `expect` as this node.
static uint32_t list_candidates(const struct membership *m, uint64_t *ids)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < m->others.count && count < BOOTSTRAP_SEEN_MAX; i++) {
        const struct neighbour *peer = m->others.list[i];
        bool is_candidate =
            peer->is_up && peer->hello.cluster == 0 && peer->hello.expect == m->config.expect;
        if (is_candidate && peer->hello.id != replica_id(m->config.replica)) {
            ids[count++] = peer->hello.id;
        }
    }
    return count;
}

void bootstrap_driver_poll(struct membership *m, int64_t now_ns)
{
    struct replica *replica = m->config.replica;
    uint64_t ids[BOOTSTRAP_SEEN_MAX];
    if (replica_cluster(replica) != 0 || m->config.expect == 0) {
        return;
    }
    bool has_voted = replica_bootstrap_vote(replica) != 0;
    if (!has_voted && sees_cluster(m)) {
        return; // the existing cluster will add this node
    }
    uint64_t cluster = bootstrap_choose_members(&m->bootstrap, ids, list_candidates(m, ids),
                                                replica_bootstrap_vote(replica));
    if (cluster != 0 && !has_voted) {
        replica_cast_bootstrap_vote(replica, cluster);
    }
    if (cluster != 0 && replica_is_bootstrap_vote_durable(replica, cluster)) {
        bootstrap_record_vote(&m->bootstrap, replica_id(replica), cluster);
        if (now_ns >= m->bootstrap_vote_ns) {
            send_vote(m);
            m->bootstrap_vote_ns = now_ns + m->config.election_ns / 4;
        }
    }
    if (bootstrap_is_complete(&m->bootstrap) &&
        replica_bootstrap(replica, cluster, m->bootstrap.list, m->bootstrap.expect)) {
        membership_schedule_hello(m);
    }
}
