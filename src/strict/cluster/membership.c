// SPDX-License-Identifier: MIT
// Discovery and automatic role changes for one member.
#include "membership.h"

#include "promotion.h"
#include "util/time_units.h"

#include <sodium.h>
#include <string.h>

enum {
    HELLO_S = 20,         // the interval between periodic hellos
    PROBES = 3,           // requests for hellos after a start; the first may come too early
    LAG_ENTRIES_MAX = 64, // a log that lags by at most this many entries is caught up
};

void membership_init(struct membership *m, const struct membership_config *config)
{
    *m = (struct membership){.config = *config};
    bootstrap_init(&m->bootstrap, replica_id(config->replica), config->expect);
}

void membership_free(struct membership *m)
{
    discovery_free(&m->others);
}

static struct replica *replica_of(const struct membership *m)
{
    return m->config.replica;
}

const char *membership_name(const struct membership *m, uint64_t id)
{
    const struct neighbour *peer = discovery_find(&m->others, id);
    return id == replica_id(replica_of(m)) ? m->config.name : peer != NULL ? peer->name : NULL;
}

uint64_t membership_id(const struct membership *m, const char *name)
{
    const struct neighbour *peer = discovery_find_by_name(&m->others, name);
    return strcmp(name, m->config.name) == 0 ? replica_id(replica_of(m))
           : peer != NULL                    ? peer->hello.id
                                             : 0;
}

uint32_t membership_version(const struct membership *m, uint64_t id)
{
    const struct neighbour *peer = discovery_find(&m->others, id);
    return id == replica_id(replica_of(m)) ? m->config.version
           : peer != NULL                  ? peer->hello.version
                                           : 0;
}

// --- Discovery -----------------------------------------------------------------------------------

static bool send_hello(struct membership *m, bool wants_reply)
{
    char text[HELLO_MAX];
    struct hello hello = {.id = replica_id(replica_of(m)),
                          .cluster = replica_cluster(replica_of(m)),
                          .expect = m->config.expect,
                          .version = m->config.version,
                          .may_vote = m->config.votes,
                          .wants_to_join = !m->is_removed,
                          .wants_reply = wants_reply};
    memcpy(hello.endpoints, m->config.endpoints, sizeof hello.endpoints);
    return m->config.broadcast(m->config.context, text,
                               discovery_write_hello(&hello, text, sizeof text));
}

void membership_on_link_up(struct membership *m)
{
    m->probe_count = 0;
    m->hello_ns = 0;
    replica_schedule_poll(replica_of(m), replica_now_ns());
}

// A random delay of up to 0.2 s spreads out the nodes that respond to the same request.
void membership_schedule_hello(struct membership *m)
{
    int64_t at_ns = replica_now_ns() + randombytes_uniform(200) * NS_PER_S / 1000;
    if (at_ns < m->hello_ns) {
        m->hello_ns = at_ns;
        replica_schedule_poll(replica_of(m), at_ns);
    }
}

static void poll_hello(struct membership *m, int64_t now_ns)
{
    bool wants_reply = m->probe_count < PROBES;
    if (now_ns < m->hello_ns) {
        return;
    }
    if (send_hello(m, wants_reply) && wants_reply) {
        m->first_probe_ns = m->probe_count > 0 ? m->first_probe_ns : now_ns;
        m->probe_count++;
    }
    m->hello_ns =
        now_ns + (m->probe_count < PROBES ? NS_PER_S / 2 << m->probe_count : HELLO_S * NS_PER_S);
}

bool membership_receive_hello(struct membership *m, const char *name, const char *text, size_t len)
{
    struct hello hello;
    const char *endpoints[HELLO_ENDPOINTS_MAX];
    size_t count = 0;
    if (!discovery_parse_hello(&hello, text, len)) {
        return false;
    }
    struct neighbour *peer = discovery_record_hello(&m->others, name, &hello, replica_now_ns());
    if (peer == NULL || hello.id == replica_id(replica_of(m))) {
        return true;
    }
    while (count < HELLO_ENDPOINTS_MAX && peer->hello.endpoints[count][0] != '\0') {
        endpoints[count] = peer->hello.endpoints[count];
        count++;
    }
    peer->is_up = mesh_is_up(replica_mesh(replica_of(m)), hello.id);
    if (!peer->is_up) {
        mesh_set_endpoints(replica_mesh(replica_of(m)), hello.id, endpoints, count);
    }
    if (hello.wants_reply) {
        membership_schedule_hello(m);
    }
    replica_schedule_poll(replica_of(m), replica_now_ns());
    return true;
}

void membership_on_connection(struct membership *m, uint64_t id, uint64_t cluster, bool is_up)
{
    struct neighbour *peer = discovery_find(&m->others, id);
    if (peer != NULL) {
        peer->is_up = is_up;
        peer->heard_ns = replica_now_ns();
        peer->hello.cluster = is_up ? cluster : peer->hello.cluster;
    }
}

// --- Roles ---------------------------------------------------------------------------------------

// Updates and returns the time at which a member's log caught up; INT64_MAX while it lags.
static int64_t caught_up_since(struct membership *m, uint64_t id, bool is_caught_up, int64_t now_ns)
{
    uint32_t i = 0;
    while (i < m->caught_up_count && m->caught_up[i].id != id) {
        i++;
    }
    if (i == m->caught_up_count) {
        m->caught_up_count += i < RAFT_MEMBERS_MAX;
        i = i < RAFT_MEMBERS_MAX ? i : 0;
        m->caught_up[i].id = id;
        m->caught_up[i].since_ns = INT64_MAX;
    }
    if (!is_caught_up) {
        m->caught_up[i].since_ns = INT64_MAX;
    } else if (m->caught_up[i].since_ns == INT64_MAX) {
        m->caught_up[i].since_ns = now_ns;
    }
    return m->caught_up[i].since_ns;
}

// Returns whether another node with the same name was heard more recently.
static bool is_replaced(const struct membership *m, const struct neighbour *peer)
{
    return peer != NULL && discovery_find_by_name(&m->others, peer->name) != peer;
}

static struct promotion_node describe(struct membership *m, const struct raft_member *member,
                                      int64_t now_ns)
{
    const struct raft *raft = replica_raft(replica_of(m));
    const struct neighbour *peer = discovery_find(&m->others, member->id);
    uint64_t match = 0;
    int64_t heard_ns = now_ns;
    bool is_me = member->id == replica_id(replica_of(m));
    raft_progress(raft, member->id, &match, &heard_ns);
    // Silence counts only from this member's election; earlier messages went to another leader.
    heard_ns = heard_ns > m->leader_since_ns ? heard_ns : m->leader_since_ns;
    bool is_caught_up = is_me || match + LAG_ENTRIES_MAX >= raft_last(raft);
    int64_t since_ns = caught_up_since(m, member->id, is_caught_up, now_ns);
    bool is_reachable = is_me || now_ns - heard_ns < m->config.election_ns;
    return (struct promotion_node){
        .id = member->id,
        .role = member->votes ? RAFT_VOTER : RAFT_OBSERVER,
        .is_reachable = is_reachable,
        .is_caught_up = is_me || (is_reachable && since_ns != INT64_MAX &&
                                  now_ns - since_ns >= m->config.election_ns),
        .may_vote = is_me || (peer != NULL && peer->hello.may_vote),
        .is_replaced = !is_me && is_replaced(m, peer),
        .silent_ns = now_ns - heard_ns,
    };
}

static bool is_member(const struct raft_members *members, uint64_t id)
{
    for (uint32_t i = 0; i < members->count; i++) {
        if (members->list[i].id == id) {
            return true;
        }
    }
    return false;
}

void membership_on_configuration(struct membership *m, const struct raft_members *members)
{
    for (uint32_t i = 0; i < m->members.count; i++) {
        if (!is_member(members, m->members.list[i].id)) {
            uint32_t at = m->removed_count++ % REMOVED_MAX;
            m->removed[at].id = m->members.list[i].id;
            m->removed[at].at_ns = replica_now_ns();
            m->is_removed |=
                m->members.list[i].id == replica_id(replica_of(m)); // a leader may remove itself
        }
    }
    m->members = *members;
}

// Ignores a hello from before the node's removal. A later hello shows whether the node wants to
// rejoin.
static bool wants_to_join(const struct membership *m, const struct neighbour *peer)
{
    for (uint32_t i = 0; i < REMOVED_MAX && i < m->removed_count; i++) {
        if (m->removed[i].id == peer->hello.id && m->removed[i].at_ns >= peer->last_hello_ns) {
            return false;
        }
    }
    return peer->hello.wants_to_join;
}

static uint32_t list_nodes(struct membership *m, const struct raft_members *members, int64_t now_ns,
                           struct promotion_node *nodes)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < members->count; i++) {
        nodes[count++] = describe(m, &members->list[i], now_ns);
    }
    for (uint32_t i = 0; i < m->others.count; i++) {
        const struct neighbour *peer = m->others.list[i];
        uint64_t cluster = peer->hello.cluster;
        if (!is_member(members, peer->hello.id) && peer->hello.id != replica_id(replica_of(m)) &&
            (cluster == 0 || cluster == replica_cluster(replica_of(m)))) {
            nodes[count++] = (struct promotion_node){.id = peer->hello.id,
                                                     .role = RAFT_NO_MEMBER,
                                                     .is_reachable = peer->is_up,
                                                     .wants_to_join = wants_to_join(m, peer)};
        }
    }
    return count;
}

// Makes one change per tenth of the election timeout, so that many new nodes can join quickly.
static void assign_roles(struct membership *m, int64_t now_ns)
{
    bool is_committed;
    const struct raft_members *members = raft_members(replica_raft(replica_of(m)), &is_committed);
    if (raft_lease_until_ns(replica_raft(replica_of(m))) == 0) {
        m->leader_since_ns = 0;
        return;
    }
    m->leader_since_ns = m->leader_since_ns != 0 ? m->leader_since_ns : now_ns;
    if (now_ns < m->poll_ns) {
        return;
    }
    m->poll_ns = now_ns + m->config.election_ns / 10;
    replica_schedule_poll(replica_of(m), m->poll_ns);
    if (is_committed) {
        struct promotion_node nodes[RAFT_MEMBERS_MAX + NEIGHBOURS_MAX];
        uint32_t count = list_nodes(m, members, now_ns, nodes);
        struct promotion_step step =
            promotion_next(nodes, count, m->config.voters, m->config.replace_ns);
        if (step.id != 0) {
            replica_input(replica_of(m), (struct raft_input){.type = RAFT_IN_CHANGE,
                                                             .change = {step.id, step.role}});
        }
    }
}

void membership_poll(struct membership *m, int64_t now_ns)
{
    poll_hello(m, now_ns);
    assign_roles(m, now_ns);
    bool is_bootstrapping = replica_cluster(replica_of(m)) == 0 && m->config.expect > 0;
    int64_t next_ns = is_bootstrapping && m->hello_ns > now_ns + m->config.election_ns / 4
                          ? now_ns + m->config.election_ns / 4
                          : m->hello_ns;
    replica_schedule_poll(replica_of(m), next_ns);
}
