// SPDX-License-Identifier: MIT
// Discovery and automatic role changes for one member.
#include "membership.h"

#include "promotion.h"
#include "util/time_units.h"

#include <sodium.h>
#include <string.h>

enum {
    HELLO_S = 20,       // the interval between periodic hellos
    GREETINGS = 3,      // requests for hellos after a start; the first may come too early
    LEVEL_ENTRIES = 64, // a log that lags by at most this many entries is caught up
};

void membership_init(struct membership *c, const struct membership_config *config)
{
    *c = (struct membership){.config = *config};
    bootstrap_init(&c->bootstrap, replica_id(config->member), config->expect);
}

void membership_free(struct membership *c)
{
    discovery_free(&c->others);
}

static struct replica *member_of(const struct membership *c)
{
    return c->config.member;
}

const char *membership_name(const struct membership *c, uint64_t id)
{
    const struct neighbour *one = discovery_find(&c->others, id);
    return id == replica_id(member_of(c)) ? c->config.name : one != NULL ? one->name : NULL;
}

uint64_t membership_id(const struct membership *c, const char *name)
{
    const struct neighbour *one = discovery_find_by_name(&c->others, name);
    return strcmp(name, c->config.name) == 0 ? replica_id(member_of(c))
           : one != NULL                     ? one->hello.id
                                             : 0;
}

uint32_t membership_version(const struct membership *c, uint64_t id)
{
    const struct neighbour *one = discovery_find(&c->others, id);
    return id == replica_id(member_of(c)) ? c->config.version
           : one != NULL                  ? one->hello.version
                                          : 0;
}

// --- Discovery -----------------------------------------------------------------------------------

static bool say_hello(struct membership *c, bool wants_reply)
{
    char text[HELLO_MAX];
    struct hello hello = {.id = replica_id(member_of(c)),
                          .cluster = replica_cluster(member_of(c)),
                          .expect = c->config.expect,
                          .version = c->config.version,
                          .may_vote = c->config.votes,
                          .wants_to_join = !c->is_removed,
                          .wants_reply = wants_reply};
    memcpy(hello.endpoints, c->config.endpoints, sizeof hello.endpoints);
    return c->config.tell(c->config.context, text,
                          discovery_write_hello(&hello, text, sizeof text));
}

void membership_on_link_up(struct membership *c)
{
    c->probe_count = 0;
    c->hello_ns = 0;
    replica_schedule_poll(member_of(c), replica_now_ns());
}

// A random delay of up to 0.2 s spreads out the nodes that respond to the same request.
void membership_schedule_hello(struct membership *c)
{
    int64_t at_ns = replica_now_ns() + randombytes_uniform(200) * NS_PER_S / 1000;
    if (at_ns < c->hello_ns) {
        c->hello_ns = at_ns;
        replica_schedule_poll(member_of(c), at_ns);
    }
}

static void greet(struct membership *c, int64_t now_ns)
{
    bool wants_reply = c->probe_count < GREETINGS;
    if (now_ns < c->hello_ns) {
        return;
    }
    if (say_hello(c, wants_reply) && wants_reply) {
        c->first_probe_ns = c->probe_count > 0 ? c->first_probe_ns : now_ns;
        c->probe_count++;
    }
    c->hello_ns =
        now_ns + (c->probe_count < GREETINGS ? NS_PER_S / 2 << c->probe_count : HELLO_S * NS_PER_S);
}

bool membership_receive_hello(struct membership *c, const char *name, const char *text, size_t len)
{
    struct hello hello;
    const char *endpoints[HELLO_ENDPOINTS_MAX];
    size_t count = 0;
    if (!discovery_parse_hello(&hello, text, len)) {
        return false;
    }
    struct neighbour *one = discovery_record_hello(&c->others, name, &hello, replica_now_ns());
    if (one == NULL || hello.id == replica_id(member_of(c))) {
        return true;
    }
    while (count < HELLO_ENDPOINTS_MAX && one->hello.endpoints[count][0] != '\0') {
        endpoints[count] = one->hello.endpoints[count];
        count++;
    }
    one->is_up = mesh_is_up(replica_mesh(member_of(c)), hello.id);
    if (!one->is_up) {
        mesh_set_endpoints(replica_mesh(member_of(c)), hello.id, endpoints, count);
    }
    if (hello.wants_reply) {
        membership_schedule_hello(c);
    }
    replica_schedule_poll(member_of(c), replica_now_ns());
    return true;
}

void membership_on_connection(struct membership *c, uint64_t id, uint64_t cluster, bool is_up)
{
    struct neighbour *one = discovery_find(&c->others, id);
    if (one != NULL) {
        one->is_up = is_up;
        one->heard_ns = replica_now_ns();
        one->hello.cluster = is_up ? cluster : one->hello.cluster;
    }
}

// --- Roles ---------------------------------------------------------------------------------------

// Updates and returns the time at which a member's log caught up; INT64_MAX while it lags.
static int64_t level_since(struct membership *c, uint64_t id, bool is_caught_up, int64_t now_ns)
{
    uint32_t i = 0;
    while (i < c->level_count && c->level[i].id != id) {
        i++;
    }
    if (i == c->level_count) {
        c->level_count += i < RAFT_MEMBERS_MAX;
        i = i < RAFT_MEMBERS_MAX ? i : 0;
        c->level[i].id = id;
        c->level[i].since_ns = INT64_MAX;
    }
    if (!is_caught_up) {
        c->level[i].since_ns = INT64_MAX;
    } else if (c->level[i].since_ns == INT64_MAX) {
        c->level[i].since_ns = now_ns;
    }
    return c->level[i].since_ns;
}

// Returns whether another node with the same name was heard more recently.
static bool is_replaced(const struct membership *c, const struct neighbour *one)
{
    return one != NULL && discovery_find_by_name(&c->others, one->name) != one;
}

static struct promotion_node describe(struct membership *c, const struct raft_member *member,
                                      int64_t now_ns)
{
    const struct raft *raft = replica_raft(member_of(c));
    const struct neighbour *one = discovery_find(&c->others, member->id);
    uint64_t match = 0;
    int64_t heard_ns = now_ns;
    bool is_me = member->id == replica_id(member_of(c));
    raft_progress(raft, member->id, &match, &heard_ns);
    // Silence counts only from this member's election; earlier messages went to another leader.
    heard_ns = heard_ns > c->leader_since_ns ? heard_ns : c->leader_since_ns;
    bool is_caught_up = is_me || match + LEVEL_ENTRIES >= raft_last(raft);
    int64_t since_ns = level_since(c, member->id, is_caught_up, now_ns);
    bool is_reachable = is_me || now_ns - heard_ns < c->config.election_ns;
    return (struct promotion_node){
        .id = member->id,
        .role = member->votes ? RAFT_VOTER : RAFT_OBSERVER,
        .is_reachable = is_reachable,
        .is_caught_up = is_me || (is_reachable && since_ns != INT64_MAX &&
                                  now_ns - since_ns >= c->config.election_ns),
        .may_vote = is_me || (one != NULL && one->hello.may_vote),
        .is_replaced = !is_me && is_replaced(c, one),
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

void membership_on_configuration(struct membership *c, const struct raft_members *members)
{
    for (uint32_t i = 0; i < c->members.count; i++) {
        if (!is_member(members, c->members.list[i].id)) {
            uint32_t at = c->removed_count++ % REMOVED_MAX;
            c->removed[at].id = c->members.list[i].id;
            c->removed[at].at_ns = replica_now_ns();
            c->is_removed |=
                c->members.list[i].id == replica_id(member_of(c)); // a leader may remove itself
        }
    }
    c->members = *members;
}

// Ignores a hello from before the node's removal. A later hello shows whether the node wants to
// rejoin.
static bool wants_to_join(const struct membership *c, const struct neighbour *one)
{
    for (uint32_t i = 0; i < REMOVED_MAX && i < c->removed_count; i++) {
        if (c->removed[i].id == one->hello.id && c->removed[i].at_ns >= one->last_hello_ns) {
            return false;
        }
    }
    return one->hello.wants_to_join;
}

static uint32_t list_nodes(struct membership *c, const struct raft_members *members, int64_t now_ns,
                           struct promotion_node *nodes)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < members->count; i++) {
        nodes[count++] = describe(c, &members->list[i], now_ns);
    }
    for (uint32_t i = 0; i < c->others.count; i++) {
        const struct neighbour *one = c->others.list[i];
        uint64_t cluster = one->hello.cluster;
        if (!is_member(members, one->hello.id) && one->hello.id != replica_id(member_of(c)) &&
            (cluster == 0 || cluster == replica_cluster(member_of(c)))) {
            nodes[count++] = (struct promotion_node){.id = one->hello.id,
                                                     .role = RAFT_NO_MEMBER,
                                                     .is_reachable = one->is_up,
                                                     .wants_to_join = wants_to_join(c, one)};
        }
    }
    return count;
}

// Makes one change per tenth of the election timeout, so that many new nodes can join quickly.
static void give_roles(struct membership *c, int64_t now_ns)
{
    bool is_committed;
    const struct raft_members *members = raft_members(replica_raft(member_of(c)), &is_committed);
    if (raft_lease_until_ns(replica_raft(member_of(c))) == 0) {
        c->leader_since_ns = 0;
        return;
    }
    c->leader_since_ns = c->leader_since_ns != 0 ? c->leader_since_ns : now_ns;
    if (now_ns < c->poll_ns) {
        return;
    }
    c->poll_ns = now_ns + c->config.election_ns / 10;
    replica_schedule_poll(member_of(c), c->poll_ns);
    if (is_committed) {
        struct promotion_node nodes[RAFT_MEMBERS_MAX + NEIGHBOURS_MAX];
        uint32_t count = list_nodes(c, members, now_ns, nodes);
        struct promotion_step step =
            promotion_next(nodes, count, c->config.voters, c->config.replace_ns);
        if (step.id != 0) {
            replica_input(member_of(c), (struct raft_input){.type = RAFT_IN_CHANGE,
                                                            .change = {step.id, step.role}});
        }
    }
}

void membership_poll(struct membership *c, int64_t now_ns)
{
    greet(c, now_ns);
    give_roles(c, now_ns);
    bool is_founding = replica_cluster(member_of(c)) == 0 && c->config.expect > 0;
    int64_t next_ns = is_founding && c->hello_ns > now_ns + c->config.election_ns / 4
                          ? now_ns + c->config.election_ns / 4
                          : c->hello_ns;
    replica_schedule_poll(member_of(c), next_ns);
}
