// SPDX-License-Identifier: MIT
// Does the I/O for forming a new cluster: stores the Paxos state of bootstrap.h and exchanges it
// with the other nodes. Can also create a single-member cluster.
#include "bootstrap_driver.h"
#include "strict/replica/raft_codec.h"
#include "util/byte_order.h"
#include "util/time_units.h"

#include <sodium.h>
#include <string.h>

enum {
    POLL_MS = 100,     // the interval at which Paxos is stepped and its state is resent
    DISCOVERY_S = 1,   // how long to wait for other nodes to answer the first discovery request
    LEGACY_WAIT_S = 3, // how long to wait for nodes of release 0.2.0 to form their cluster
};

static const char state_name[] = "bootstrap";

void bootstrap_driver_init(struct membership *m)
{
    size_t len;
    const uint8_t *bytes = replica_meta(m->config.replica, state_name, &len);
    m->bootstrap = (struct bootstrap){.id = replica_id(m->config.replica),
                                      .expect = m->config.expect,
                                      .may_vote = m->config.votes,
                                      .retry_ns = POLL_MS * NS_PER_MS};
    if (bytes != NULL) {
        bootstrap_decode(&m->bootstrap.state, bytes, len);
    }
}

static bool has_discovered(const struct membership *m, int64_t seconds, int64_t now_ns)
{
    return m->probe_count > 0 && now_ns >= m->first_probe_ns + seconds * NS_PER_S;
}

bool bootstrap_driver_create_alone(struct membership *m, int64_t now_ns)
{
    struct replica *replica = m->config.replica;
    uint64_t id = replica_id(replica), cluster;
    if (replica_cluster(replica) != 0 || replica_bootstrap_vote(replica) != 0 ||
        m->bootstrap.state.accepted.round != 0 ||
        bootstrap_count(&m->bootstrap, &m->others, now_ns).founded != NULL) {
        return false;
    }
    if (!has_discovered(m, DISCOVERY_S, now_ns)) {
        replica_schedule_poll(replica, now_ns + POLL_MS * NS_PER_MS);
        return true;
    }
    randombytes_buf(&cluster, sizeof cluster);
    replica_bootstrap(replica, cluster | 1, &id, 1);
    return true;
}

// --- Release 0.2.0 -------------------------------------------------------------------------------

// Takes part in forming a cluster with nodes that run release 0.2.0, which has no Paxos. In that
// release, each node votes once for a list of voters, and the cluster starts when the configured
// number of nodes has voted for the same list. This node only casts its vote; it joins the cluster
// when the older nodes hold their first election.
static void vote_with_legacy_nodes(struct membership *m, bool is_due, int64_t now_ns)
{
    struct replica *replica = m->config.replica;
    uint64_t list[RAFT_VOTERS_MAX];
    uint8_t bytes[8];
    if (m->bootstrap.state.accepted.round != 0 ||
        !bootstrap_legacy_list(&m->bootstrap, &m->others, now_ns, list)) {
        return;
    }
    uint64_t cluster = bootstrap_cluster_id(list, m->config.expect);
    if (replica_bootstrap_vote(replica) == 0 &&
        bootstrap_count(&m->bootstrap, &m->others, now_ns).founded == NULL) {
        replica_cast_bootstrap_vote(replica, cluster);
        m->legacy_vote_ns = now_ns;
    }
    uv_buf_t body = uv_buf_init((char *)bytes, sizeof bytes);
    be_store(bytes, cluster, sizeof bytes);
    for (uint32_t i = 0; i < m->config.expect; i++) {
        if (is_due && replica_is_bootstrap_vote_durable(replica, cluster)) {
            mesh_send(replica_mesh(replica), list[i], FRAME_BOOTSTRAP_VOTE, &body, 1);
        }
    }
}

// Returns whether this node has voted to form a cluster with nodes of release 0.2.0 and must still
// wait for that cluster. The cluster may never form, so the wait ends after LEGACY_WAIT_S.
static bool awaits_legacy_cluster(const struct membership *m, int64_t now_ns)
{
    return replica_bootstrap_vote(m->config.replica) != 0 &&
           !(has_discovered(m, LEGACY_WAIT_S, now_ns) &&
             now_ns >= m->legacy_vote_ns + LEGACY_WAIT_S * NS_PER_S);
}

// --- Reports -------------------------------------------------------------------------------------

bool bootstrap_driver_receive_report(struct membership *m, uint64_t from, const uint8_t *body,
                                     size_t len)
{
    struct bootstrap_report report;
    struct neighbour *peer = discovery_find(&m->others, from);
    if (!bootstrap_decode(&report, body, len)) {
        return false;
    }
    if (peer != NULL) {
        peer->report = report;
        peer->has_report = true;
    }
    return true;
}

static void send_report(struct membership *m, bool is_due)
{
    uint8_t bytes[BOOTSTRAP_REPORT_BYTES];
    uv_buf_t body = uv_buf_init((char *)bytes, sizeof bytes);
    bootstrap_encode(&m->bootstrap.state, bytes);
    if (!is_due && memcmp(bytes, m->sent_report, sizeof bytes) == 0) {
        return;
    }
    memcpy(m->sent_report, bytes, sizeof bytes);
    for (uint32_t i = 0; i < m->others.count; i++) {
        const struct hello *hello = &m->others.list[i]->hello;
        if (hello->is_upgraded && hello->cluster == 0) {
            mesh_send(replica_mesh(m->config.replica), hello->id, FRAME_BOOTSTRAP_REPORT, &body, 1);
        }
    }
}

// Stores this node's Paxos ballots and accepted voter list. An unchanged value causes no write.
static void store_state(struct membership *m)
{
    uint8_t bytes[BOOTSTRAP_REPORT_BYTES];
    struct bootstrap_report durable = m->bootstrap.state;
    durable.present = 0;
    durable.has_quorum = false;
    bootstrap_encode(&durable, bytes);
    if (durable.promised.round != 0) {
        replica_set_meta(m->config.replica, state_name, bytes, sizeof bytes);
    }
}

// Starts the new cluster if this node is among its agreed initial voters. Any other node waits
// until the leader adds it.
static void start_if_listed(struct membership *m)
{
    const uint64_t *list = m->bootstrap.state.list;
    uint32_t count = bootstrap_list_len(list);
    for (uint32_t i = 0; i < count; i++) {
        if (list[i] == m->bootstrap.id) {
            replica_bootstrap(m->config.replica, bootstrap_cluster_id(list, count), list, count);
        }
    }
}

void bootstrap_driver_poll(struct membership *m, int64_t now_ns)
{
    struct replica *replica = m->config.replica;
    if (replica_cluster(replica) != 0 || m->config.expect == 0) {
        return;
    }
    bool is_due = now_ns >= m->report_ns;
    m->report_ns = is_due ? now_ns + POLL_MS * NS_PER_MS : m->report_ns;
    replica_schedule_poll(replica, m->report_ns);
    if (!has_discovered(m, DISCOVERY_S, now_ns)) {
        return;
    }
    vote_with_legacy_nodes(m, is_due, now_ns);
    if (awaits_legacy_cluster(m, now_ns) || !replica_is_meta_durable(replica)) {
        return;
    }
    send_report(m, is_due);
    if (bootstrap_step(&m->bootstrap, &m->others, now_ns)) {
        // Flush the queued Paxos state now, because starting the cluster closes the connections.
        mesh_flush(replica_mesh(replica));
        start_if_listed(m);
    } else {
        store_state(m);
    }
}
