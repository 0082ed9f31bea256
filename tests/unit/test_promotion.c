// SPDX-License-Identifier: MIT
// Tests what a leader changes by itself about the members. Whatever comes and goes, no step takes
// the majority away that is there, nor lets the group bear fewer deaths than before.
#include "harness/test.h"
#include "sim/world/prng.h"
#include "strict/cluster/promotion.h"

enum { SEEDS = 1000, CHANGES = 100, NODES = 9, REPLACE_NS = 100 };

struct group {
    struct prng chance;
    struct promotion_node nodes[NODES];
    uint32_t voters; // so many there are to be
};

struct votes {
    uint32_t all, here;
};

static struct votes count_votes(const struct group *g)
{
    struct votes votes = {0};
    for (int i = 0; i < NODES; i++) {
        bool is_voter = g->nodes[i].role == RAFT_VOTER;
        votes.all += is_voter;
        votes.here += is_voter && g->nodes[i].is_reachable;
    }
    return votes;
}

static bool has_majority(struct votes votes)
{
    return 2 * votes.here > votes.all;
}

static struct group make_group(uint64_t seed)
{
    struct group g = {.chance = {seed}};
    g.voters = 1 + (uint32_t)prng_below(&g.chance, RAFT_VOTERS_MAX);
    for (uint32_t i = 0; i < NODES; i++) {
        g.nodes[i] = (struct promotion_node){.id = i + 1,
                                             .role = i == 0 ? RAFT_VOTER : RAFT_NO_MEMBER,
                                             .is_reachable = i == 0,
                                             .wants_to_join = true,
                                             .may_vote = i == 0 || !prng_bernoulli(&g.chance, 0.2)};
    }
    return g;
}

// Something happens to a node. The first one leads, and stays.
static void change(struct group *g)
{
    struct promotion_node *node = &g->nodes[1 + prng_below(&g->chance, NODES - 1)];
    node->is_reachable = prng_bernoulli(&g->chance, 0.7);
    node->is_caught_up = node->is_reachable && prng_bernoulli(&g->chance, 0.8);
    node->silent_ns = node->is_reachable ? 0 : (int64_t)prng_below(&g->chance, 2 * REPLACE_NS);
    node->is_replaced = !node->is_reachable && prng_bernoulli(&g->chance, 0.1);
}

// The leader carries out what it is told, as long as a majority is there to commit it.
static void settle(struct group *g)
{
    for (int steps = 0; has_majority(count_votes(g)); steps++) {
        struct promotion_step step = promotion_next(g->nodes, NODES, g->voters, REPLACE_NS);
        if (step.id == 0) {
            return;
        }
        ck_assert_int_lt(steps, 4 * NODES); // it comes to an end
        ck_assert(step.id != 1);
        g->nodes[step.id - 1].role = step.role;
        ck_assert(has_majority(count_votes(g)));
        ck_assert_uint_le(count_votes(g).all, g->voters);
    }
}

static uint32_t deaths_borne(const struct group *g)
{
    return (count_votes(g).all - 1) / 2;
}

// The timeout allows for long loops in an unoptimized build on a busy machine.
FIXTURE(.timeout_s = 60);
CASE("policy");

TEST(a_group_never_goes_below_what_it_has)
{
    uint32_t most = 0;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct group g = make_group(seed);
        for (int i = 0; i < CHANGES; i++) {
            uint32_t before = deaths_borne(&g);
            change(&g);
            settle(&g);
            ck_assert_msg(deaths_borne(&g) >= before, "seed %d, change %d", (int)seed, i);
        }
        most = deaths_borne(&g) > most ? deaths_borne(&g) : most;
    }
    ck_assert_uint_eq(most, (RAFT_VOTERS_MAX - 1) / 2);
}

static struct promotion_node voter(uint64_t id, bool is_reachable)
{
    return (struct promotion_node){.id = id,
                                   .role = RAFT_VOTER,
                                   .is_reachable = is_reachable,
                                   .silent_ns = is_reachable ? 0 : REPLACE_NS};
}

TEST(a_silent_voter_keeps_its_vote_until_another_can_have_it)
{
    struct promotion_node nodes[4] = {voter(1, true), voter(2, true), voter(3, false)};
    ck_assert_uint_eq(promotion_next(nodes, 3, 3, REPLACE_NS).id, 0);
    nodes[3] = (struct promotion_node){.id = 4,
                                       .role = RAFT_OBSERVER,
                                       .is_reachable = true,
                                       .is_caught_up = true,
                                       .may_vote = true};
    struct promotion_step step = promotion_next(nodes, 4, 3, REPLACE_NS);
    ck_assert(step.id == 3 && step.role == RAFT_OBSERVER);
    nodes[2].silent_ns = REPLACE_NS - 1;
    ck_assert_uint_eq(promotion_next(nodes, 4, 3, REPLACE_NS).id, 0);
}
