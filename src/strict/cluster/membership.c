// SPDX-License-Identifier: MIT
// Discovery, bootstrap and automatic role changes for one member.
#include "membership.h"

#include "promotion.h"
#include "strict/number.h"
#include "strict/replica/raft_codec.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#define NS_PER_S INT64_C(1000000000)

enum {
    HELLO_S = 20,       // the interval between periodic hellos
    GREETINGS = 3,      // requests for hellos after a start; the first may come too early
    LEVEL_ENTRIES = 64, // a log that lags by at most this many entries is caught up
    ID_TEXT = 17,
};

void company_init(struct company *c, const struct company_config *config)
{
    *c = (struct company){.config = *config};
    founder_init(&c->founder, member_id(config->member), config->expect);
}

void company_free(struct company *c)
{
    neighbours_free(&c->others);
}

static struct member *member_of(const struct company *c)
{
    return c->config.member;
}

const char *company_name(const struct company *c, uint64_t id)
{
    const struct neighbour *one = neighbours_find(&c->others, id);
    return id == member_id(member_of(c)) ? c->config.name : one != NULL ? one->name : NULL;
}

uint64_t company_id(const struct company *c, const char *name)
{
    const struct neighbour *one = neighbours_named(&c->others, name);
    return strcmp(name, c->config.name) == 0 ? member_id(member_of(c))
           : one != NULL                     ? one->hello.id
                                             : 0;
}

uint32_t company_version(const struct company *c, uint64_t id)
{
    const struct neighbour *one = neighbours_find(&c->others, id);
    return id == member_id(member_of(c)) ? c->config.version : one != NULL ? one->hello.version : 0;
}

// --- Discovery -----------------------------------------------------------------------------------

static bool say_hello(struct company *c, bool asks)
{
    char text[HELLO_MAX];
    struct hello hello = {.id = member_id(member_of(c)),
                          .cluster = member_cluster(member_of(c)),
                          .expect = c->config.expect,
                          .version = c->config.version,
                          .may_vote = c->config.votes,
                          .wants_in = !c->is_removed,
                          .asks = asks};
    memcpy(hello.places, c->config.places, sizeof hello.places);
    return c->config.tell(c->config.context, text, hello_write(&hello, text, sizeof text));
}

void company_link_up(struct company *c)
{
    c->greetings = 0;
    c->hello_ns = 0;
    member_wake(member_of(c), member_now_ns());
}

// A random delay of up to 0.2 s spreads out the nodes that respond to the same request.
void company_changed(struct company *c)
{
    int64_t at_ns = member_now_ns() + randombytes_uniform(200) * NS_PER_S / 1000;
    if (at_ns < c->hello_ns) {
        c->hello_ns = at_ns;
        member_wake(member_of(c), at_ns);
    }
}

static void greet(struct company *c, int64_t now_ns)
{
    bool asks = c->greetings < GREETINGS;
    if (now_ns < c->hello_ns) {
        return;
    }
    if (say_hello(c, asks) && asks) {
        c->greeted_ns = c->greetings > 0 ? c->greeted_ns : now_ns;
        c->greetings++;
    }
    c->hello_ns =
        now_ns + (c->greetings < GREETINGS ? NS_PER_S / 2 << c->greetings : HELLO_S * NS_PER_S);
}

bool company_hear(struct company *c, const char *name, const char *text, size_t len)
{
    struct hello hello;
    const char *places[PLACES_MAX];
    size_t count = 0;
    if (!hello_read(&hello, text, len)) {
        return false;
    }
    struct neighbour *one = neighbours_hear(&c->others, name, &hello, member_now_ns());
    if (one == NULL || hello.id == member_id(member_of(c))) {
        return true;
    }
    while (count < PLACES_MAX && one->hello.places[count][0] != '\0') {
        places[count] = one->hello.places[count];
        count++;
    }
    one->is_up = wire_is_up(member_wire(member_of(c)), hello.id);
    if (!one->is_up) {
        wire_know(member_wire(member_of(c)), hello.id, places, count);
    }
    if (hello.asks) {
        company_changed(c);
    }
    member_wake(member_of(c), member_now_ns());
    return true;
}

void company_connected(struct company *c, uint64_t id, uint64_t cluster, bool is_up)
{
    struct neighbour *one = neighbours_find(&c->others, id);
    if (one != NULL) {
        one->is_up = is_up;
        one->heard_ns = member_now_ns();
        one->hello.cluster = is_up ? cluster : one->hello.cluster;
    }
}

// --- Bootstrap -----------------------------------------------------------------------------------

bool company_sees_cluster(const struct company *c)
{
    for (uint32_t i = 0; i < c->others.count; i++) {
        if (c->others.list[i]->hello.cluster != 0) {
            return true;
        }
    }
    return false;
}

bool company_create(struct company *c, int64_t now_ns)
{
    struct member *m = member_of(c);
    uint64_t id = member_id(m), cluster;
    if (member_cluster(m) != 0 || member_promise(m) != 0 || company_sees_cluster(c)) {
        return false;
    }
    if (c->greetings == 0 || now_ns < c->greeted_ns + NS_PER_S) {
        member_wake(m, c->greetings == 0 ? now_ns + NS_PER_S / 10 : c->greeted_ns + NS_PER_S);
        return true;
    }
    randombytes_buf(&cluster, sizeof cluster);
    if (member_found(m, cluster | 1, &id, 1)) {
        company_changed(c);
    }
    return true;
}

static void send_promise(const struct company *c)
{
    uint8_t cluster[8];
    uv_buf_t body = uv_buf_init((char *)cluster, sizeof cluster);
    number_put(cluster, c->founder.cluster, sizeof cluster);
    for (uint32_t i = 0; i < c->founder.expect; i++) {
        if (c->founder.list[i] != member_id(member_of(c))) {
            wire_send(member_wire(member_of(c)), c->founder.list[i], FRAME_PROMISE, &body, 1);
        }
    }
}

bool company_hear_promise(struct company *c, uint64_t from, const uint8_t *body, size_t len)
{
    if (len == 8) {
        founder_promised(&c->founder, from, number_get(body, 8));
        member_wake(member_of(c), member_now_ns());
    }
    return len == 8;
}

// Lists the connected nodes that have no cluster and the same `expect` as this node.
static uint32_t list_founders(const struct company *c, uint64_t *ids)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < c->others.count && count < FOUNDERS_SEEN_MAX; i++) {
        const struct neighbour *one = c->others.list[i];
        bool is_one =
            one->is_up && one->hello.cluster == 0 && one->hello.expect == c->config.expect;
        if (is_one && one->hello.id != member_id(member_of(c))) {
            ids[count++] = one->hello.id;
        }
    }
    return count;
}

static void found(struct company *c, int64_t now_ns)
{
    struct member *m = member_of(c);
    uint64_t ids[FOUNDERS_SEEN_MAX];
    if (member_cluster(m) != 0 || c->config.expect == 0) {
        return;
    }
    bool has_promised = member_promise(m) != 0;
    if (!has_promised && company_sees_cluster(c)) {
        return; // the existing cluster will add this node
    }
    uint64_t cluster = founder_look(&c->founder, ids, list_founders(c, ids), member_promise(m));
    if (cluster != 0 && !has_promised) {
        member_promise_to(m, cluster);
    }
    if (cluster != 0 && member_has_promised(m, cluster)) {
        founder_promised(&c->founder, member_id(m), cluster);
        if (now_ns >= c->promise_ns) {
            send_promise(c);
            c->promise_ns = now_ns + c->config.election_ns / 4;
        }
    }
    if (founder_is_complete(&c->founder) &&
        member_found(m, cluster, c->founder.list, c->founder.expect)) {
        company_changed(c);
    }
}

// --- Roles ---------------------------------------------------------------------------------------

// Updates and returns the time at which a member's log caught up; INT64_MAX while it lags.
static int64_t level_since(struct company *c, uint64_t id, bool is_level, int64_t now_ns)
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
    if (!is_level) {
        c->level[i].since_ns = INT64_MAX;
    } else if (c->level[i].since_ns == INT64_MAX) {
        c->level[i].since_ns = now_ns;
    }
    return c->level[i].since_ns;
}

// Returns whether another node with the same name was heard more recently.
static bool is_replaced(const struct company *c, const struct neighbour *one)
{
    return one != NULL && neighbours_named(&c->others, one->name) != one;
}

static struct policy_node describe(struct company *c, const struct raft_member *member,
                                   int64_t now_ns)
{
    const struct raft *raft = member_raft(member_of(c));
    const struct neighbour *one = neighbours_find(&c->others, member->id);
    uint64_t match = 0;
    int64_t heard_ns = now_ns;
    bool is_me = member->id == member_id(member_of(c));
    raft_progress(raft, member->id, &match, &heard_ns);
    // Silence counts only from this member's election; earlier messages went to another leader.
    heard_ns = heard_ns > c->led_ns ? heard_ns : c->led_ns;
    bool is_level = is_me || match + LEVEL_ENTRIES >= raft_last(raft);
    int64_t since_ns = level_since(c, member->id, is_level, now_ns);
    bool is_here = is_me || now_ns - heard_ns < c->config.election_ns;
    return (struct policy_node){
        .id = member->id,
        .role = member->votes ? RAFT_VOTER : RAFT_OBSERVER,
        .is_here = is_here,
        .is_level = is_me || (is_here && since_ns != INT64_MAX &&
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

void company_members_changed(struct company *c, const struct raft_members *members)
{
    for (uint32_t i = 0; i < c->members.count; i++) {
        if (!is_member(members, c->members.list[i].id)) {
            uint32_t at = c->removed_count++ % REMOVED_MAX;
            c->removed[at].id = c->members.list[i].id;
            c->removed[at].at_ns = member_now_ns();
            c->is_removed |=
                c->members.list[i].id == member_id(member_of(c)); // a leader may remove itself
        }
    }
    c->members = *members;
}

// Ignores a hello from before the node's removal. A later hello shows whether the node wants to
// rejoin.
static bool wants_in(const struct company *c, const struct neighbour *one)
{
    for (uint32_t i = 0; i < REMOVED_MAX && i < c->removed_count; i++) {
        if (c->removed[i].id == one->hello.id && c->removed[i].at_ns >= one->told_ns) {
            return false;
        }
    }
    return one->hello.wants_in;
}

static uint32_t list_nodes(struct company *c, const struct raft_members *members, int64_t now_ns,
                           struct policy_node *nodes)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < members->count; i++) {
        nodes[count++] = describe(c, &members->list[i], now_ns);
    }
    for (uint32_t i = 0; i < c->others.count; i++) {
        const struct neighbour *one = c->others.list[i];
        uint64_t cluster = one->hello.cluster;
        if (!is_member(members, one->hello.id) && one->hello.id != member_id(member_of(c)) &&
            (cluster == 0 || cluster == member_cluster(member_of(c)))) {
            nodes[count++] = (struct policy_node){.id = one->hello.id,
                                                  .role = RAFT_NO_MEMBER,
                                                  .is_here = one->is_up,
                                                  .wants_in = wants_in(c, one)};
        }
    }
    return count;
}

// Makes one change per tenth of the election timeout, so that many new nodes can join quickly.
static void give_roles(struct company *c, int64_t now_ns)
{
    bool is_committed;
    const struct raft_members *members = raft_members(member_raft(member_of(c)), &is_committed);
    if (raft_tagged_until_ns(member_raft(member_of(c))) == 0) {
        c->led_ns = 0;
        return;
    }
    c->led_ns = c->led_ns != 0 ? c->led_ns : now_ns;
    if (now_ns < c->look_ns) {
        return;
    }
    c->look_ns = now_ns + c->config.election_ns / 10;
    member_wake(member_of(c), c->look_ns);
    if (is_committed) {
        struct policy_node nodes[RAFT_MEMBERS_MAX + NEIGHBOURS_MAX];
        uint32_t count = list_nodes(c, members, now_ns, nodes);
        struct policy_step step = policy_next(nodes, count, c->config.voters, c->config.replace_ns);
        if (step.id != 0) {
            member_input(member_of(c), (struct raft_input){.type = RAFT_IN_CHANGE,
                                                           .change = {step.id, step.role}});
        }
    }
}

void company_round(struct company *c, int64_t now_ns)
{
    found(c, now_ns);
    greet(c, now_ns);
    give_roles(c, now_ns);
    bool is_founding = member_cluster(member_of(c)) == 0 && c->config.expect > 0;
    int64_t next_ns = is_founding && c->hello_ns > now_ns + c->config.election_ns / 4
                          ? now_ns + c->config.election_ns / 4
                          : c->hello_ns;
    member_wake(member_of(c), next_ns);
}
