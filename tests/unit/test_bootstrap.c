// SPDX-License-Identifier: MIT
// Simulates the bootstrap (Q19): nodes start in any order, discover each other late, are
// killed, cut off and lose their stores. A failure names the seed that replays it.
#include "base/util/time_units.h"
#include "harness/test.h"
#include "sim/world/prng.h"
#include "strict/cluster/bootstrap.h"

#include <string.h>

enum {
    SEEDS = 1000,
    EXPECT_MAX = 5,
    NODES_MAX = 2 * EXPECT_MAX - 1,
    TICK_MS = 20,
    DISCOVERY_TICKS = 1000 / TICK_MS, // as in bootstrap_driver.c
    LATENCY_TICKS = 700 / TICK_MS,    // the longest delay of a hello
    FAULT_TICKS = 400,
    CALM_TICKS = 1500,
};

// The planted faults.
enum fault { NO_FAULT, FORGETS_BALLOTS, IGNORES_ACCEPTED_LISTS, SKIPS_DISCOVERY };

struct node {
    bool is_running;
    int start_tick;
    uint64_t cluster; // the cluster that this node has decided on
    struct bootstrap bootstrap;
    struct bootstrap_report stored;
    struct neighbours others;
};

// One direction between two nodes. A connection delivers in order, so a delay skips reports.
struct path {
    bool is_cut, has_report;
    int hello_tick;
    uint8_t report[BOOTSTRAP_REPORT_BYTES];
};

struct world {
    struct prng prng;
    enum fault fault;
    bool has_sites; // hellos are fast within each half of the nodes, and slow between the halves
    int tick;
    uint32_t expect, count;
    struct node nodes[NODES_MAX];
    struct path paths[NODES_MAX][NODES_MAX];
};

static struct world world;

static uint32_t below(uint32_t limit)
{
    return (uint32_t)prng_below(&world.prng, limit);
}

// --- Nodes ---------------------------------------------------------------------------------------

static int latency(uint32_t from, uint32_t to)
{
    return !world.has_sites ? (int)below(LATENCY_TICKS) : from % 2 == to % 2 ? 1 : LATENCY_TICKS;
}

static void disconnect(uint32_t from, uint32_t to)
{
    struct neighbour *peer =
        discovery_find(&world.nodes[to].others, world.nodes[from].bootstrap.id);
    if (peer != NULL) {
        peer->is_up = peer->has_report = false;
    }
    world.paths[from][to].has_report = false;
    world.paths[from][to].hello_tick = world.tick + latency(from, to);
}

static void stop(uint32_t i)
{
    world.nodes[i].is_running = false;
    for (uint32_t j = 0; j < world.count; j++) {
        disconnect(i, j);
        disconnect(j, i);
    }
    discovery_free(&world.nodes[i].others);
}

static void start(uint32_t i)
{
    struct node *node = &world.nodes[i];
    stop(i);
    node->is_running = true;
    node->start_tick = world.tick;
    node->stored = world.fault == FORGETS_BALLOTS ? (struct bootstrap_report){0} : node->stored;
    node->bootstrap.state = node->stored;
    node->bootstrap.next_ballot_ns = 0;
}

static void add_node(void)
{
    world.nodes[world.count++].bootstrap = (struct bootstrap){.id = prng_bits(&world.prng) | 1,
                                                              .expect = world.expect,
                                                              .may_vote = below(8) > 0,
                                                              .retry_ns = 100 * NS_PER_MS};
}

// Delivers a hello when one is due; the connection and the reports follow at random.
static void deliver(uint32_t from, uint32_t to)
{
    struct path *path = &world.paths[from][to];
    const struct node *sender = &world.nodes[from];
    struct neighbours *others = &world.nodes[to].others;
    if (world.tick >= path->hello_tick) {
        const char name[] = {(char)('a' + from), '\0'};
        struct hello hello = {.id = sender->bootstrap.id,
                              .cluster = sender->cluster,
                              .expect = world.expect,
                              .may_vote = sender->bootstrap.may_vote};
        discovery_record_hello(others, name, &hello, world.tick * TICK_MS * NS_PER_MS);
        path->hello_tick = world.tick + latency(from, to);
    }
    struct neighbour *peer = discovery_find(others, sender->bootstrap.id);
    if (peer == NULL || below(3) > 0) {
        return;
    }
    if (peer->is_up && path->has_report) {
        if (!bootstrap_decode(&peer->report, path->report, sizeof path->report)) {
            ck_abort_msg("a report is malformed");
        }
        peer->has_report = true;
        path->has_report = false;
    }
    peer->is_up = true;
}

static bool is_durable(const struct node *node)
{
    return memcmp(&node->stored, &node->bootstrap.state,
                  offsetof(struct bootstrap_report, present)) == 0;
}

// Makes a proposer overlook the lists of earlier ballots.
static void hide_accepted_lists(struct node *node)
{
    struct bootstrap_report *state = &node->bootstrap.state;
    if (state->promised.proposer == node->bootstrap.id &&
        state->accepted.round < state->promised.round) {
        *state = (struct bootstrap_report){.promised = state->promised};
        for (uint32_t i = 0; i < node->others.count; i++) {
            struct bootstrap_report *report = &node->others.list[i]->report;
            *report = (struct bootstrap_report){.promised = report->promised};
        }
    }
}

// Does what bootstrap_driver_poll() does.
static void poll_node(uint32_t i)
{
    struct node *node = &world.nodes[i];
    struct bootstrap *b = &node->bootstrap;
    bool has_discovered = world.tick >= node->start_tick + DISCOVERY_TICKS;
    if (node->cluster != 0 || !(has_discovered || world.fault == SKIPS_DISCOVERY)) {
        return;
    }
    if (!is_durable(node)) {
        node->stored = below(2) == 0 ? b->state : node->stored;
        return;
    }
    for (uint32_t j = 0; j < world.count; j++) {
        bootstrap_encode(&b->state, world.paths[i][j].report);
        world.paths[i][j].has_report = !world.paths[i][j].is_cut;
    }
    if (world.fault == IGNORES_ACCEPTED_LISTS) {
        hide_accepted_lists(node);
    }
    if (bootstrap_step(b, &node->others, world.tick * TICK_MS * NS_PER_MS)) {
        ck_assert_uint_eq(bootstrap_list_len(b->state.list), world.expect);
        for (uint32_t j = 0; j < world.expect; j++) {
            if (b->state.list[j] == b->id) {
                node->cluster = bootstrap_cluster_id(b->state.list, world.expect);
            }
        }
    }
}

// --- Worlds --------------------------------------------------------------------------------------

static void tick(void)
{
    world.tick++;
    for (uint32_t i = 0; i < world.count; i++) {
        for (uint32_t j = 0; j < world.count && world.nodes[i].is_running; j++) {
            if (i != j && world.nodes[j].is_running && !world.paths[j][i].is_cut) {
                deliver(j, i);
            }
        }
        if (world.nodes[i].is_running) {
            poll_node(i);
        }
    }
}

static void cut(double share)
{
    for (uint32_t i = 0; i < world.count; i++) {
        for (uint32_t j = 0; j < i; j++) {
            bool is_cut = prng_bernoulli(&world.prng, share);
            world.paths[i][j].is_cut = world.paths[j][i].is_cut = is_cut;
            if (is_cut) {
                disconnect(i, j);
                disconnect(j, i);
            }
        }
    }
}

static void free_world(void)
{
    for (uint32_t i = 0; i < world.count; i++) {
        discovery_free(&world.nodes[i].others);
    }
}

static void make_world(uint64_t seed, enum fault fault, uint32_t expect, uint32_t count)
{
    free_world();
    memset(&world, 0, sizeof world);
    world.prng = (struct prng){seed};
    world.fault = fault;
    world.expect = expect;
    while (world.count < count) {
        add_node();
    }
}

static int count_clusters(void)
{
    int count = 0;
    for (uint32_t i = 0; i < world.count; i++) {
        bool is_new = world.nodes[i].cluster != 0;
        for (uint32_t j = 0; j < i; j++) {
            is_new = is_new && world.nodes[j].cluster != world.nodes[i].cluster;
        }
        count += is_new;
    }
    return count;
}

// Every node has a cluster, or knows of one and waits to be added.
static bool is_complete(void)
{
    for (uint32_t i = 0; i < world.count; i++) {
        const struct node *node = &world.nodes[i];
        if (node->cluster == 0 &&
            bootstrap_count(&node->bootstrap, &node->others, 0).founded == NULL) {
            return false;
        }
    }
    return true;
}

// Starts the stopped nodes within `spread` ticks, and runs until the bootstrap is complete.
static void run_calmly(uint32_t spread)
{
    int start_ticks[NODES_MAX] = {0};
    cut(0);
    for (uint32_t i = 0; i < world.count; i++) {
        start_ticks[i] = (int)below(spread);
    }
    for (int t = 0; t < CALM_TICKS && !is_complete(); t++) {
        for (uint32_t i = 0; i < world.count; i++) {
            if (t == start_ticks[i] && !world.nodes[i].is_running) {
                start(i);
            }
        }
        tick();
    }
}

// Runs fewer than 2 N nodes through faults. A node that loses its store is another node.
static void run_with_faults(uint64_t seed, enum fault fault)
{
    uint32_t expect = 1 + (uint32_t)(seed % EXPECT_MAX);
    make_world(seed, fault, expect, expect + (uint32_t)(seed / EXPECT_MAX % expect));
    while (world.tick < FAULT_TICKS) {
        uint32_t i = below(world.count), draw = below(1000);
        // A node that has just decided is killed before the others can learn of the cluster.
        if (world.nodes[i].cluster != 0 || draw < 5) {
            stop(i);
        } else if (draw < 25 || (!world.nodes[i].is_running && draw < 300)) {
            start(i);
        } else if (draw < 75) {
            cut((double)below(4) / 5);
        } else if (draw < 77 && world.count < 2 * expect - 1) {
            stop(i);
            add_node();
        }
        tick();
    }
}

static void start_together(uint64_t seed, enum fault fault)
{
    static const uint32_t spreads[] = {1, 10, DISCOVERY_TICKS, 4 * DISCOVERY_TICKS};
    make_world(seed, fault, 3, 3 + (uint32_t)(seed % 7));
    world.has_sites = seed / 28 % 2 == 0;
    run_calmly(spreads[seed / 7 % 4]);
}

// --- Tests ---------------------------------------------------------------------------------------

FIXTURE(.tear_down = free_world, .timeout_s = 300);
CASE("bootstrap");

TEST(three_to_nine_nodes_form_one_complete_cluster)
{
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        start_together(seed, NO_FAULT);
        ck_assert_msg(count_clusters() == 1 && is_complete(), "seed %d: %d clusters", (int)seed,
                      count_clusters());
    }
}

TEST(one_cluster_forms_despite_faults)
{
    int early = 0;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        run_with_faults(seed, NO_FAULT);
        early += count_clusters();
        run_calmly(1);
        ck_assert_msg(count_clusters() == 1 && is_complete(), "seed %d: %d clusters", (int)seed,
                      count_clusters());
    }
    ck_assert_int_gt(early, SEEDS / 10);
}

TEST(a_planted_fault_makes_two_clusters, .first = FORGETS_BALLOTS,
     .loops = SKIPS_DISCOVERY + 1 - FORGETS_BALLOTS)
{
    bool is_split = false;
    for (uint64_t seed = 1; seed <= SEEDS && !is_split; seed++) {
        if (_i == SKIPS_DISCOVERY) {
            start_together(seed, SKIPS_DISCOVERY);
        } else {
            run_with_faults(seed, (enum fault)_i);
        }
        is_split = count_clusters() > 1;
    }
    ck_assert(is_split);
}

TEST(a_malformed_report_is_refused)
{
    static const struct bootstrap_report malformed[] = {
        {.promised = {1, 1}, .accepted = {2, 1}, .list = {1}},
        {.promised = {1, 1}, .accepted = {1, 1}},
        {.promised = {1, 1}, .list = {1}},
        {.promised = {1, 1}, .accepted = {1, 1}, .list = {2, 2}},
        {.promised = {1, 1}, .accepted = {1, 1}, .list = {1, 0, 2}},
        {.promised = {UINT64_MAX, 1}},
    };
    uint8_t bytes[BOOTSTRAP_REPORT_BYTES] = {0};
    struct bootstrap_report report;
    ck_assert(bootstrap_decode(&report, bytes, sizeof bytes));
    ck_assert(!bootstrap_decode(&report, bytes, sizeof bytes - 1));
    for (size_t i = 0; i < sizeof malformed / sizeof *malformed; i++) {
        bootstrap_encode(&malformed[i], bytes);
        ck_assert(!bootstrap_decode(&report, bytes, sizeof bytes));
    }
}
