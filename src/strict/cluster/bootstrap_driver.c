// SPDX-License-Identifier: MIT
// Runs the bootstrap: exchanges the votes of bootstrap.h, or creates a single-member cluster.
#include "bootstrap_driver.h"
#include "strict/replica/raft_codec.h"
#include "util/byte_order.h"
#include "util/time_units.h"

#include <sodium.h>

// Returns whether another node of the group has announced a cluster.
static bool sees_cluster(const struct membership *c)
{
    for (uint32_t i = 0; i < c->others.count; i++) {
        if (c->others.list[i]->hello.cluster != 0) {
            return true;
        }
    }
    return false;
}

bool bootstrap_driver_create_alone(struct membership *c, int64_t now_ns)
{
    struct replica *m = c->config.member;
    uint64_t id = replica_id(m), cluster;
    if (replica_cluster(m) != 0 || replica_bootstrap_vote(m) != 0 || sees_cluster(c)) {
        return false;
    }
    if (c->probe_count == 0 || now_ns < c->first_probe_ns + NS_PER_S) {
        replica_schedule_poll(m, c->probe_count == 0 ? now_ns + NS_PER_S / 10
                                                     : c->first_probe_ns + NS_PER_S);
        return true;
    }
    randombytes_buf(&cluster, sizeof cluster);
    if (replica_bootstrap(m, cluster | 1, &id, 1)) {
        membership_schedule_hello(c);
    }
    return true;
}

static void send_promise(const struct membership *c)
{
    uint8_t cluster[8];
    uv_buf_t body = uv_buf_init((char *)cluster, sizeof cluster);
    be_store(cluster, c->bootstrap.cluster, sizeof cluster);
    for (uint32_t i = 0; i < c->bootstrap.expect; i++) {
        if (c->bootstrap.list[i] != replica_id(c->config.member)) {
            mesh_send(replica_mesh(c->config.member), c->bootstrap.list[i], FRAME_BOOTSTRAP_VOTE,
                      &body, 1);
        }
    }
}

bool bootstrap_driver_receive_vote(struct membership *c, uint64_t from, const uint8_t *body,
                                   size_t len)
{
    if (len == 8) {
        bootstrap_record_vote(&c->bootstrap, from, be_load(body, 8));
        replica_schedule_poll(c->config.member, replica_now_ns());
    }
    return len == 8;
}

// Lists the connected nodes that have no cluster and the same `expect` as this node.
static uint32_t list_founders(const struct membership *c, uint64_t *ids)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < c->others.count && count < BOOTSTRAP_SEEN_MAX; i++) {
        const struct neighbour *one = c->others.list[i];
        bool is_one =
            one->is_up && one->hello.cluster == 0 && one->hello.expect == c->config.expect;
        if (is_one && one->hello.id != replica_id(c->config.member)) {
            ids[count++] = one->hello.id;
        }
    }
    return count;
}

void bootstrap_driver_poll(struct membership *c, int64_t now_ns)
{
    struct replica *m = c->config.member;
    uint64_t ids[BOOTSTRAP_SEEN_MAX];
    if (replica_cluster(m) != 0 || c->config.expect == 0) {
        return;
    }
    bool has_promised = replica_bootstrap_vote(m) != 0;
    if (!has_promised && sees_cluster(c)) {
        return; // the existing cluster will add this node
    }
    uint64_t cluster = bootstrap_choose_members(&c->bootstrap, ids, list_founders(c, ids),
                                                replica_bootstrap_vote(m));
    if (cluster != 0 && !has_promised) {
        replica_cast_bootstrap_vote(m, cluster);
    }
    if (cluster != 0 && replica_is_bootstrap_vote_durable(m, cluster)) {
        bootstrap_record_vote(&c->bootstrap, replica_id(m), cluster);
        if (now_ns >= c->bootstrap_vote_ns) {
            send_promise(c);
            c->bootstrap_vote_ns = now_ns + c->config.election_ns / 4;
        }
    }
    if (bootstrap_is_complete(&c->bootstrap) &&
        replica_bootstrap(m, cluster, c->bootstrap.list, c->bootstrap.expect)) {
        membership_schedule_hello(c);
    }
}
