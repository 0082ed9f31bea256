// SPDX-License-Identifier: MIT
// Tests how nodes that expect each other found a cluster (RA10): started in any order, seen in any
// way, killed, and with their stores lost. Each cluster needs the promises of N nodes, and there
// are fewer than 2 N in a world. So there is one cluster, or none.
#include "sim/world/prng.h"
#include "strict/cluster/bootstrap.h"

#include <check.h>
#include <stdlib.h>

enum { SEEDS = 1000, STEPS = 400, EXPECT_MAX = 5, NODES_MAX = 2 * EXPECT_MAX - 1, WAY = 32 };

struct node {
    uint64_t id;
    bool is_up;
    uint64_t bootstrap_vote, stored_promise;
    uint64_t cluster;
    struct bootstrap bootstrap;
};

struct bootstrap_vote {
    uint64_t from, cluster;
    struct node *to;
};

struct world {
    struct prng chance;
    uint32_t expect, count;
    struct node nodes[NODES_MAX];
    bool is_cut[NODES_MAX][NODES_MAX];
    struct bootstrap_vote under_way[WAY];
    uint32_t way;      // how many are
    bool is_forgetful; // a fault: promises are not durable
};

static struct node *any_node(struct world *w)
{
    return &w->nodes[prng_below(&w->chance, w->count)];
}

static void add_node(struct world *w)
{
    w->nodes[w->count++] = (struct node){.id = prng_bits(&w->chance) | 1};
}

static void start(struct world *w, struct node *node)
{
    node->is_up = true;
    node->bootstrap_vote = node->stored_promise = w->is_forgetful ? 0 : node->stored_promise;
    bootstrap_init(&node->bootstrap, node->id, w->expect);
}

static void send_promise(struct world *w, struct node *from)
{
    for (uint32_t i = 0; i < w->count && w->way < WAY; i++) {
        if (!w->is_cut[from - w->nodes][i] && &w->nodes[i] != from) {
            w->under_way[w->way++] =
                (struct bootstrap_vote){from->id, from->bootstrap.cluster, &w->nodes[i]};
        }
    }
}

// As a member does it (src/strict/cluster/membership.c).
static void look(struct world *w, struct node *node)
{
    uint64_t others[NODES_MAX];
    uint32_t count = 0;
    if (!node->is_up || node->cluster != 0) {
        return;
    }
    for (uint32_t i = 0; i < w->count; i++) {
        const struct node *other = &w->nodes[i];
        if (other != node && other->is_up && other->cluster == 0 &&
            !w->is_cut[node - w->nodes][i]) {
            others[count++] = other->id;
        }
    }
    uint64_t cluster =
        bootstrap_choose_members(&node->bootstrap, others, count, node->bootstrap_vote);
    node->bootstrap_vote = node->bootstrap_vote != 0 ? node->bootstrap_vote : cluster;
    if (cluster != 0 && node->stored_promise == cluster) {
        bootstrap_record_vote(&node->bootstrap, node->id, cluster);
        send_promise(w, node);
    }
    node->cluster = bootstrap_is_complete(&node->bootstrap) ? node->bootstrap.cluster : 0;
}

static void store(struct node *node)
{
    node->stored_promise = node->is_up ? node->bootstrap_vote : node->stored_promise;
}

static void deliver(struct world *w, bool is_lost)
{
    if (w->way > 0) {
        uint32_t at = (uint32_t)prng_below(&w->chance, w->way);
        struct bootstrap_vote bootstrap_vote = w->under_way[at];
        w->under_way[at] = w->under_way[--w->way];
        if (!is_lost && bootstrap_vote.to->is_up) {
            bootstrap_record_vote(&bootstrap_vote.to->bootstrap, bootstrap_vote.from,
                                  bootstrap_vote.cluster);
        }
    }
}

static void cut(struct world *w, double share)
{
    for (uint32_t i = 0; i < NODES_MAX; i++) {
        for (uint32_t j = 0; j < i; j++) {
            w->is_cut[i][j] = w->is_cut[j][i] = prng_bernoulli(&w->chance, share);
        }
    }
}

// A node without its store is another one.
static void lose_store(struct world *w)
{
    if (w->count < 2 * w->expect - 1) {
        any_node(w)->is_up = false;
        add_node(w);
    }
}

static void make_step(struct world *w)
{
    struct node *node = any_node(w);
    uint64_t what = prng_below(&w->chance, 100);
    if (what < 40) {
        look(w, node);
    } else if (what < 60) {
        store(node);
    } else if (what < 85) {
        deliver(w, what < 65);
    } else if (what < 90) {
        cut(w, (double)prng_below(&w->chance, 3) / 4);
    } else if (what < 99) {
        start(w, node);
    } else {
        lose_store(w);
    }
}

static struct world make_world(uint64_t seed, bool is_forgetful)
{
    struct world w = {.chance = {seed}, .is_forgetful = is_forgetful};
    w.expect = 1 + (uint32_t)prng_below(&w.chance, EXPECT_MAX);
    uint32_t count = w.expect + (uint32_t)prng_below(&w.chance, w.expect);
    while (w.count < count) {
        add_node(&w);
    }
    for (int i = 0; i < STEPS; i++) {
        make_step(&w);
    }
    return w;
}

static int count_clusters(const struct world *w)
{
    int count = 0;
    for (uint32_t i = 0; i < w->count; i++) {
        bool is_new = w->nodes[i].cluster != 0;
        for (uint32_t j = 0; j < i; j++) {
            is_new = is_new && w->nodes[j].cluster != w->nodes[i].cluster;
        }
        count += is_new;
    }
    return count;
}

START_TEST(there_is_one_cluster_or_none)
{
    int founded = 0;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct world w = make_world(seed, false);
        ck_assert_msg(count_clusters(&w) <= 1, "seed %d: two clusters", (int)seed);
        founded += count_clusters(&w);
    }
    ck_assert_int_gt(founded, SEEDS / 10);
}
END_TEST

// The worlds are such that a fault shows.
START_TEST(promises_that_are_forgotten_make_two)
{
    int torn = 0;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct world w = make_world(seed, true);
        torn += count_clusters(&w) > 1;
    }
    ck_assert_int_gt(torn, 0);
}
END_TEST

START_TEST(those_that_are_expected_found_one_in_the_end)
{
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct world w = make_world(seed, false);
        if (w.count > w.expect) {
            continue;
        }
        cut(&w, 0);
        for (uint32_t i = 0; i < w.count; i++) {
            start(&w, &w.nodes[i]);
        }
        for (int i = 0; i < STEPS; i++) {
            look(&w, any_node(&w));
            store(any_node(&w));
            deliver(&w, false);
            deliver(&w, false);
        }
        ck_assert_msg(count_clusters(&w) == 1, "seed %d: no cluster", (int)seed);
    }
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("founder");
    TCase *tests = tcase_create("founder");
    tcase_add_test(tests, there_is_one_cluster_or_none);
    tcase_add_test(tests, promises_that_are_forgotten_make_two);
    tcase_add_test(tests, those_that_are_expected_found_one_in_the_end);
    suite_add_tcase(suite, tests);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
