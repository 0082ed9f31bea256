// SPDX-License-Identifier: MIT
// Does the I/O for forming a new cluster: stores the Paxos state of bootstrap.h and exchanges it
// with the other nodes. Can also create a single-member cluster.
#include "bootstrap_driver.h"
#include "base/util/time_units.h"
#include "strict/replica/raft_codec.h"

#include <sodium.h>
#include <string.h>

enum {
    POLL_MS = 100,   // the interval at which Paxos is stepped and its state is resent
    DISCOVERY_S = 1, // how long to wait for other nodes to answer the first discovery request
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

static bool has_discovered(const struct membership *m, int64_t now_ns)
{
    return m->probe_count > 0 && now_ns >= m->first_probe_ns + DISCOVERY_S * NS_PER_S;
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
    if (!has_discovered(m, now_ns)) {
        replica_schedule_poll(replica, now_ns + POLL_MS * NS_PER_MS);
        return true;
    }
    randombytes_buf(&cluster, sizeof cluster);
    replica_bootstrap(replica, cluster | 1, &id, 1);
    return true;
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
        if (hello->cluster == 0) {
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
    if (!has_discovered(m, now_ns) || !replica_is_meta_durable(replica)) {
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
