// SPDX-License-Identifier: MIT
// Announces this node, discovers the others and, on the leader, adds, promotes and removes members
// automatically.
#include "membership.h"

#include "base/util/hex.h"
#include "base/util/time_units.h"
#include "peer_record.h"
#include "promotion.h"
#include "strict/replica/raft_codec.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>

enum {
    HELLO_S = 20,     // the interval at which this node broadcasts its announcement (hello)
    LEADERLESS_S = 2, // the interval between announcements while this node has no leader
    // How many times a starting node asks the others to announce themselves. The request is
    // repeated because the first may be sent before the others can receive it.
    PROBES = 4,
    PROBE_MS = 150, // the base delay between discovery requests; doubles after each request
    // For this many seconds after its start, a process checks for another process with its member
    // id, and stops if it finds one.
    STARTING_S = 10,
    // How long to keep connecting to a non-member after its last announcement.
    STRANGER_S = 3 * HELLO_S,
    // A member counts as caught up if its log lags by at most this many entries.
    LAG_ENTRIES_MAX = 64,
};

static const char records_name[] = "peers";

static struct replica *replica_of(const struct membership *m)
{
    return m->config.replica;
}

const char *membership_name(const struct membership *m, uint64_t id)
{
    const struct neighbour *peer = discovery_find(&m->others, id);
    return id == replica_id(replica_of(m)) ? m->config.name : peer != NULL ? peer->name : NULL;
}

static const struct raft_members *latest_members(const struct membership *m)
{
    bool is_committed;
    return raft_members(replica_raft(replica_of(m)), &is_committed);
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

uint64_t membership_id(const struct membership *m, const char *name)
{
    const struct neighbour *peer = discovery_find_by_name(&m->others, name);
    bool is_id = strlen(name) == 16 && strspn(name, HEX_DIGITS) == 16;
    uint64_t id = is_id ? strtoull(name, NULL, 16) : 0;
    return strcmp(name, m->config.name) == 0  ? replica_id(replica_of(m))
           : peer != NULL                     ? peer->hello.id
           : is_member(latest_members(m), id) ? id
                                              : 0;
}

bool membership_is_replaced(const struct membership *m, const struct neighbour *peer)
{
    return peer != NULL && !peer->is_up &&
           (strcmp(peer->name, m->config.name) == 0 || discovery_is_replaced(&m->others, peer));
}

uint64_t membership_id_to_remove(const struct membership *m, const char *name)
{
    for (uint32_t i = 0; i < m->others.count; i++) {
        const struct neighbour *peer = m->others.list[i];
        if (strcmp(peer->name, name) == 0 && membership_is_replaced(m, peer) &&
            is_member(latest_members(m), peer->hello.id)) {
            return peer->hello.id;
        }
    }
    return membership_id(m, name);
}

bool membership_has_leader(const struct membership *m)
{
    uint64_t leader = raft_leader(replica_raft(replica_of(m)));
    return leader == replica_id(replica_of(m)) || mesh_is_up(replica_mesh(replica_of(m)), leader);
}

uint32_t membership_version(const struct membership *m, uint64_t id)
{
    const struct neighbour *peer = discovery_find(&m->others, id);
    return id == replica_id(replica_of(m)) ? m->config.version
           : peer != NULL                  ? peer->hello.version
                                           : 0;
}

// --- Records and dialling ------------------------------------------------------------------------

static struct hello own_hello(const struct membership *m)
{
    struct hello hello = {.id = replica_id(replica_of(m)),
                          .cluster = replica_cluster(replica_of(m)),
                          .expect = m->config.expect,
                          .version = m->config.version,
                          .may_vote = m->config.votes,
                          .wants_to_join = !m->is_dismissed && replica_now_ns() >= m->rejoin_ns};
    memcpy(hello.endpoints, m->endpoints, sizeof hello.endpoints);
    return hello;
}

struct records {
    char bytes[(RAFT_MEMBERS_MAX + 1) * PEER_RECORD_MAX];
    size_t len;
};

// Serializes the name and discovery announcement (id and addresses) of this node and of every other
// member. The other members' short-lived request flags are left out, so that the stored copy need
// not be rewritten whenever such a flag changes.
static void write_records(const struct membership *m, struct records *records)
{
    const struct raft_members *members = latest_members(m);
    struct hello hello = own_hello(m);
    records->len = peer_record_write(records->bytes, m->config.name, &hello);
    for (uint32_t i = 0; i < members->count; i++) {
        const struct neighbour *peer = discovery_find(&m->others, members->list[i].id);
        if (peer != NULL) {
            hello = peer->hello;
            hello.wants_reply = hello.wants_to_join = false;
            records->len += peer_record_write(records->bytes + records->len, peer->name, &hello);
        }
    }
}

static void send_records(const struct membership *m, uint64_t to)
{
    struct records records;
    write_records(m, &records);
    uv_buf_t body = uv_buf_init(records.bytes, (unsigned)records.len);
    mesh_send(replica_mesh(replica_of(m)), to, FRAME_HELLOS, &body, 1);
}

static void dial(const struct membership *m, const struct hello *hello)
{
    const char *endpoints[HELLO_ENDPOINTS_MAX];
    size_t count = 0;
    for (; count < HELLO_ENDPOINTS_MAX && hello->endpoints[count][0] != '\0'; count++) {
        endpoints[count] = hello->endpoints[count];
    }
    mesh_set_endpoints(replica_mesh(replica_of(m)), hello->id, endpoints, count);
}

// Returns whether a node asks to join the cluster. If the node was removed, only an announcement
// received after the removal counts.
static bool wants_to_join(const struct membership *m, const struct neighbour *peer)
{
    for (uint32_t i = 0; i < REMOVED_MAX && i < m->removed_count; i++) {
        if (m->removed[i].id == peer->hello.id && m->removed[i].at_ns >= peer->last_hello_ns) {
            return false;
        }
    }
    return peer->hello.wants_to_join && peer->last_hello_ns != 0;
}

// Starts or stops the attempts to connect to a node. This member connects to all members, and to
// other nodes while they ask to join. An open connection is not closed, because a removed node may
// still have to be told of its removal.
static void update_dialling(struct membership *m, struct neighbour *peer, bool has_new_hello)
{
    struct mesh *mesh = replica_mesh(replica_of(m));
    bool is_wanted =
        is_member(latest_members(m), peer->hello.id) ||
        (wants_to_join(m, peer) && replica_now_ns() - peer->last_hello_ns < STRANGER_S * NS_PER_S);
    if (is_wanted && (has_new_hello || !peer->is_dialled)) {
        dial(m, &peer->hello);
    } else if (!is_wanted && peer->is_dialled && peer->is_up) {
        mesh_set_endpoints(mesh, peer->hello.id, NULL, 0);
    } else if (!is_wanted && peer->is_dialled) {
        mesh_forget(mesh, peer->hello.id);
    }
    peer->is_dialled = is_wanted;
}

static void update_peers(struct membership *m)
{
    struct records records;
    m->are_peers_changed = false;
    for (uint32_t i = 0; i < m->others.count; i++) {
        update_dialling(m, m->others.list[i], false);
    }
    if (latest_members(m)->count > 0) {
        write_records(m, &records);
        replica_set_meta(replica_of(m), records_name, records.bytes, records.len);
    }
}

// Learns a node's name and endpoints from the store or from a third node. Such a record never
// overrides what the node has announced itself.
static void learn_record(struct membership *m, const struct peer_record *record)
{
    if (record->hello.id == replica_id(replica_of(m)) || m->others.count == NEIGHBOURS_MAX ||
        discovery_find(&m->others, record->hello.id) != NULL) {
        return;
    }
    struct neighbour *peer = discovery_record_hello(&m->others, record->name, &record->hello, 0);
    if (peer != NULL) {
        peer->is_up = mesh_is_up(replica_mesh(replica_of(m)), record->hello.id);
        m->are_peers_changed = true;
    }
}

void membership_init(struct membership *m, const struct membership_config *config)
{
    struct peer_record record;
    size_t len = 0;
    const char *bytes = replica_meta(config->replica, records_name, &len);
    *m = (struct membership){.config = *config, .started_ns = replica_now_ns()};
    m->members = *latest_members(m);
    while (bytes != NULL && peer_record_read(&record, &bytes, &len)) {
        if (record.hello.id == replica_id(config->replica)) {
            // Dial this member's own previous address. If this process was started on a copy of the
            // store, the original process still answers there, which exposes the copy (rule Q20).
            dial(m, &record.hello);
        }
        learn_record(m, &record);
    }
}

void membership_free(struct membership *m)
{
    discovery_free(&m->others);
}

// --- Discovery -----------------------------------------------------------------------------------

// Sends this node's hello (discovery announcement), and returns whether the broadcast succeeded.
// Connected nodes also get a direct copy, which works even if the group's transport is down.
static bool send_hello(struct membership *m, bool wants_reply)
{
    char text[PEER_RECORD_MAX];
    struct hello hello = own_hello(m);
    uv_buf_t body = uv_buf_init(text, (unsigned)peer_record_write(text, m->config.name, &hello));
    for (uint32_t i = 0; i < m->others.count; i++) {
        uint64_t to = m->others.list[i]->hello.id;
        mesh_send(replica_mesh(replica_of(m)), to, FRAME_HELLOS, &body, 1);
    }
    m->announced_cluster = hello.cluster;
    m->are_peers_changed = true;
    hello.wants_reply = wants_reply;
    return m->config.broadcast(m->config.context, text,
                               discovery_write_hello(&hello, text, HELLO_MAX));
}

static void schedule_hello(struct membership *m, int64_t at_ns)
{
    if (at_ns < m->hello_ns) {
        m->hello_ns = at_ns;
        replica_schedule_poll(replica_of(m), at_ns);
    }
}

// Schedules this node's announcement in reply to a discovery request. A random delay of up to 0.2 s
// keeps all nodes from replying at the same moment.
static void schedule_reply(struct membership *m)
{
    schedule_hello(m, replica_now_ns() + randombytes_uniform(200) * NS_PER_MS);
}

void membership_on_link_up(struct membership *m)
{
    m->probe_count = 0;
    schedule_hello(m, 0);
}

void membership_set_endpoints(struct membership *m, const struct hello *from)
{
    if (memcmp(m->endpoints, from->endpoints, sizeof m->endpoints) != 0) {
        memcpy(m->endpoints, from->endpoints, sizeof m->endpoints);
        schedule_hello(m, 0);
    }
}

static void poll_hello(struct membership *m, int64_t now_ns)
{
    bool wants_reply = m->probe_count < PROBES;
    if (!membership_has_leader(m) && !m->is_dismissed) {
        schedule_hello(m, m->last_hello_ns + LEADERLESS_S * NS_PER_S);
    }
    if (now_ns >= m->hello_ns || m->announced_cluster != replica_cluster(replica_of(m))) {
        bool is_sent = send_hello(m, wants_reply);
        if (is_sent && wants_reply) {
            m->first_probe_ns = m->probe_count > 0 ? m->first_probe_ns : now_ns;
            m->probe_count++;
        }
        m->last_hello_ns = now_ns;
        m->hello_ns = now_ns + (!is_sent                  ? LEADERLESS_S * NS_PER_S
                                : m->probe_count < PROBES ? PROBE_MS * NS_PER_MS << m->probe_count
                                                          : HELLO_S * NS_PER_S);
    }
    replica_schedule_poll(replica_of(m), m->hello_ns);
}

static void learn_hello(struct membership *m, const char *name, const struct hello *hello)
{
    const struct mesh *mesh = replica_mesh(replica_of(m));
    bool was_known = discovery_find(&m->others, hello->id) != NULL;
    struct neighbour *peer = discovery_record_hello(&m->others, name, hello, replica_now_ns());
    if (peer == NULL) {
        return;
    }
    peer->is_up = mesh_is_up(mesh, hello->id);
    // Prefer the cluster id from the connection's handshake: the announcement may be out of date.
    if (mesh_cluster(mesh, hello->id) != 0) {
        peer->hello.cluster = mesh_cluster(mesh, hello->id);
    }
    update_dialling(m, peer, true);
    if (peer->is_up && !was_known) {
        send_records(m, hello->id);
    }
    m->are_peers_changed = true;
    replica_schedule_poll(replica_of(m), replica_now_ns());
}

bool membership_receive_hello(struct membership *m, const char *name, const char *text, size_t len)
{
    struct hello hello;
    if (!discovery_parse_hello(&hello, text, len)) {
        return false;
    }
    if (hello.wants_reply) {
        schedule_reply(m);
    }
    // Do not record an announcement that may come from a process running on a copy of a member's
    // store: one with this member's own id, or with a connected member's id but another name. The
    // copy could otherwise rename the real member (rule Q20).
    const struct neighbour *known = discovery_find(&m->others, hello.id);
    if (hello.id == replica_id(replica_of(m))) {
        if (replica_now_ns() < m->started_ns + STARTING_S * NS_PER_S && !hello.wants_reply) {
            dial(m, &hello);
        }
    } else if (known == NULL || !known->is_up || strcmp(known->name, name) == 0) {
        learn_hello(m, name, &hello);
    }
    return true;
}

bool membership_receive_hellos(struct membership *m, uint64_t from, const uint8_t *body, size_t len)
{
    const char *bytes = (const char *)body;
    struct peer_record record;
    while (peer_record_read(&record, &bytes, &len)) {
        if (record.hello.id == from) {
            learn_hello(m, record.name, &record.hello);
        } else {
            learn_record(m, &record);
        }
    }
    return len == 0;
}

// Sends the members' names and endpoints on each new connection before any Raft message, so that a
// node knows the name of its leader at once.
void membership_on_connection(struct membership *m, uint64_t id, uint64_t cluster, bool is_up)
{
    struct neighbour *peer = discovery_find(&m->others, id);
    if (peer == NULL) {
        return;
    }
    peer->is_up = is_up;
    peer->has_report = false;
    peer->hello.cluster = cluster != 0 ? cluster : peer->hello.cluster;
    if (is_up) {
        send_records(m, id);
    }
}

// --- Removal -------------------------------------------------------------------------------------

// Handles this node's removal from the cluster. The node later asks to rejoin, unless an operator
// removed it (rule Q21).
void membership_on_removed(struct membership *m)
{
    if (m->is_removed) {
        return;
    }
    m->is_removed = true;
    m->rejoin_ns = replica_now_ns() + m->config.election_ns;
    m->config.log(m->config.context, LOG_NOTICE, "this node was removed from the cluster");
    schedule_hello(m, 0);
}

bool membership_receive_dismissal(struct membership *m, size_t len)
{
    m->is_dismissed = true;
    schedule_hello(m, 0);
    return len == 0;
}

// Records that member `id` was removed. If an operator removed it, the leader tells it so, to keep
// it from rejoining (rule Q21). The leader assumes an operator unless it made the removal
// automatically, or the removal was committed before its lease began (by the previous leader).
static void on_member_removed(struct membership *m, uint64_t id)
{
    bool is_by_operator = m->leader_since_ns != 0 && id != m->evicted;
    uint32_t at = m->removed_count++ % REMOVED_MAX;
    m->removed[at].id = id;
    m->removed[at].at_ns = replica_now_ns();
    if (id == replica_id(replica_of(m))) {
        m->is_dismissed |= is_by_operator;
        membership_on_removed(m);
    } else if (is_by_operator) {
        mesh_send(replica_mesh(replica_of(m)), id, FRAME_DISMISSAL, NULL, 0);
    }
}

void membership_on_configuration(struct membership *m, const struct raft_members *members)
{
    for (uint32_t i = 0; i < m->members.count; i++) {
        if (!is_member(members, m->members.list[i].id)) {
            on_member_removed(m, m->members.list[i].id);
        }
    }
    if (m->is_removed && membership_has_leader(m) &&
        is_member(members, replica_id(replica_of(m)))) {
        m->is_removed = m->is_dismissed = false;
    }
    m->members = *members;
    m->evicted = 0;
    m->are_peers_changed = true;
}

// --- Roles ---------------------------------------------------------------------------------------

// Returns since when a member's log has been up to date with the leader's, and records that time.
// Returns INT64_MAX while the member lags.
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

static struct promotion_node describe(struct membership *m, const struct raft_member *member,
                                      int64_t now_ns)
{
    const struct raft *raft = replica_raft(replica_of(m));
    const struct neighbour *peer = discovery_find(&m->others, member->id);
    uint64_t match = 0;
    int64_t heard_ns = now_ns;
    bool is_me = member->id == replica_id(replica_of(m));
    raft_progress(raft, member->id, &match, &heard_ns);
    // Measure the member's silence only from when this node became leader. Before that, the member
    // was responding to another leader.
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
        .is_replaced = membership_is_replaced(m, peer),
        .silent_ns = now_ns - heard_ns,
    };
}

bool membership_admit(struct membership *m, uint64_t id)
{
    if (is_member(latest_members(m), id) || id == replica_id(replica_of(m)) ||
        discovery_find(&m->others, id) != NULL) {
        return true;
    }

    char text[256];
    snprintf(text, sizeof text,
             "cannot add node %016" PRIx64 ": the leader has not heard from it; check the node's "
             "connection and try again",
             id);
    m->config.log(m->config.context, LOG_WARNING, text);
    return false;
}

static bool may_join(const struct membership *m, const struct neighbour *peer)
{
    return peer->is_up && wants_to_join(m, peer);
}

// Returns whether a majority of the voters is connected and has not restarted under a new id. A
// lease can outlast that majority. A node that is added then would be tied to this cluster by a
// change that is never committed, and could not join the cluster that replaces it (rule Q24).
static bool can_commit(const struct membership *m, const struct raft_members *members)
{
    uint32_t voters = 0, present = 0;
    for (uint32_t i = 0; i < members->count; i++) {
        uint64_t id = members->list[i].id;
        const struct neighbour *peer = discovery_find(&m->others, id);
        bool is_present =
            id == replica_id(replica_of(m)) ||
            (mesh_is_up(replica_mesh(replica_of(m)), id) &&
             (peer == NULL || discovery_find_by_name(&m->others, peer->name) == peer));
        voters += members->list[i].votes;
        present += members->list[i].votes && is_present;
    }
    return 2 * present > voters;
}

static uint32_t list_nodes(struct membership *m, const struct raft_members *members, int64_t now_ns,
                           struct promotion_node *nodes)
{
    uint32_t count = 0;
    bool may_add = can_commit(m, members);
    for (uint32_t i = 0; i < members->count; i++) {
        nodes[count++] = describe(m, &members->list[i], now_ns);
    }
    for (uint32_t i = 0; i < m->others.count; i++) {
        struct neighbour *peer = m->others.list[i];
        uint64_t cluster = peer->hello.cluster;
        if (!is_member(members, peer->hello.id) &&
            (cluster == 0 || cluster == replica_cluster(replica_of(m)))) {
            nodes[count++] = (struct promotion_node){.id = peer->hello.id,
                                                     .role = RAFT_NO_MEMBER,
                                                     .is_reachable = peer->is_up,
                                                     .wants_to_join = may_add && may_join(m, peer)};
        }
    }
    return count;
}

// On the leader, adds, promotes, demotes and removes members. A change is considered ten times per
// election timeout, so that many new nodes can join quickly.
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
            m->evicted = step.role == RAFT_NO_MEMBER ? step.id : 0;
            replica_input(replica_of(m), (struct raft_input){.type = RAFT_IN_CHANGE,
                                                             .change = {step.id, step.role}});
        }
    }
}

static void recover_pair(struct membership *m, int64_t now_ns)
{
    const struct neighbour *partner =
        m->is_removed ? NULL : pair_poll(&m->pair, replica_of(m), &m->others, now_ns);
    if (partner != NULL) {
        char text[256];
        snprintf(text, sizeof text,
                 "%s has restarted without its store; the two members continue as a new cluster "
                 "with the data of this member",
                 partner->name);
        m->config.log(m->config.context, LOG_WARNING, text);
        m->are_peers_changed = true;
    }
}

void membership_poll(struct membership *m, int64_t now_ns)
{
    recover_pair(m, now_ns);
    poll_hello(m, now_ns);
    assign_roles(m, now_ns);
    // Update the connections as soon as the member list changes, even before the change is
    // committed: committing it may need the new member's acknowledgement.
    if (m->are_peers_changed || latest_members(m)->count != m->listed_count) {
        m->listed_count = latest_members(m)->count;
        update_peers(m);
    }
}
