// SPDX-License-Identifier: MIT
#include "run.h"

#include "sim/observe/html.h"
#include "sim/observe/plot.h"
#include "sim/world/xalloc.h"

#include <inttypes.h>

// In groups larger than STARTS_AT_ONCE, the nodes start one after another, because every start is
// broadcast to all nodes. A killed leader restarts after DOWN_CYCLES cycles.
enum { STARTS_AT_ONCE = 100, DOWN_CYCLES = 3 };

// The keepalive period in runs with a simulated broker; the same as actord's default.
#define KEEPALIVE_NS (5 * NS_PER_S)

struct run {
    const struct plan *plan;
    uint64_t seed;
    const struct observers *observers;
    struct world *world;
    struct referee *referee;
    struct trace *trace;
    bool is_reported; // the first violation was printed
};

static void print_violation(struct run *r, const struct violation *violation)
{
    fprintf(stderr, "seed %" PRIu64 ", %.6f s: %s is violated: %s; the last lines:\n", r->seed,
            (double)violation->at_ns / 1e9, invariant_name(violation->invariant), violation->text);
    trace_print_last(r->trace, stderr);
    r->is_reported = true;
}

static void watch(void *context, const struct world_event *world_event)
{
    struct run *r = context;
    trace_observe(r->trace, world_event);
    referee_observe(r->referee, world_event);
    if (r->observers->measure != NULL) {
        measure_observe(r->observers->measure, world_event);
    }
    if (r->observers->plot != NULL) {
        plot_observe(r->observers->plot, world_event);
    }
    if (r->observers->html != NULL) {
        html_observe(r->observers->html, world_event);
    }
    if (!r->is_reported && referee_first(r->referee) != NULL) {
        print_violation(r, referee_first(r->referee));
    }
}

static int64_t after_cycles(const struct plan *plan, uint64_t cycles)
{
    return NS_PER_S + (int64_t)cycles * plan->params.cycle_ns;
}

// --- Actions on the group ------------------------------------------------------------------------

static void start_all(struct run *r)
{
    const struct plan *plan = r->plan;
    char name[NAME_MAX_BYTES + 1];
    // Delay between node starts: the broker's time per message if there is a broker, otherwise, for
    // large groups, a fraction of a leader's turn.
    int64_t delay_ns = plan->broker_ns > 0            ? plan->broker_ns
                       : plan->nodes > STARTS_AT_ONCE ? plan->params.cycle_ns / STARTS_AT_ONCE
                                                      : 0;
    for (int i = 0; i < plan->nodes; i++) {
        snprintf(name, sizeof name, plan->nodes < 1000 ? "n%03d" : "n%05d", i);
        int node = world_add(r->world, name, (int)prng_below(world_prng(r->world), 24));
        world_run(r->world, world_now_ns(r->world) + delay_ns);
        world_start(r->world, node);
    }
}

static int leader(const struct world *world, bool steady)
{
    for (int i = 0; i < world_count(world); i++) {
        int64_t until_ns =
            steady ? world_steady_until_ns(world, i) : world_tagged_until_ns(world, i);
        if (until_ns > world_now_ns(world)) {
            return i;
        }
    }
    return -1;
}

// Kills the leader at a random time within the next turn length. Returns the node, or -1 if there
// is no leader.
static int kill_leader(struct run *r)
{
    int64_t cycle_ns = r->plan->params.cycle_ns;
    int64_t wait_ns = prng_between(world_prng(r->world), 0, cycle_ns - 1);
    world_run(r->world, world_now_ns(r->world) + wait_ns);
    int node = leader(r->world, r->plan->kill_steady);
    if (node >= 0) {
        world_kill(r->world, node);
    }
    return node;
}

static void split(struct run *r, bool apart)
{
    for (int i = 1; i < r->plan->nodes; i += 2) {
        world_set_partition(r->world, i, apart);
    }
    if (!apart && r->observers->measure != NULL) {
        measure_heal(r->observers->measure, world_now_ns(r->world));
    }
}

static void run_cycles(struct run *r)
{
    const struct plan *plan = r->plan;
    int killed = -1;
    for (uint64_t cycle = 1; cycle <= plan->cycles; cycle++) {
        if (plan->split_for > 0 && cycle == plan->split_at) {
            split(r, true);
        } else if (plan->split_for > 0 && cycle == plan->split_at + plan->split_for) {
            split(r, false);
        }
        if (plan->kill_every > 0 && cycle % plan->kill_every == 0) {
            killed = kill_leader(r);
        } else if (killed >= 0 && cycle % plan->kill_every == DOWN_CYCLES % plan->kill_every) {
            world_start(r->world, killed);
            killed = -1;
        }
        int64_t until_ns = after_cycles(plan, cycle);
        if (until_ns > world_now_ns(r->world)) {
            world_run(r->world, until_ns);
        }
    }
}

// --- A run ---------------------------------------------------------------------------------------

// Returns the smallest sufficient node table size. Every node allocates a table, and there may be
// 10,000 nodes.
static uint32_t capacity(const struct plan *plan)
{
    // A member list names every node, so all must fit into the table.
    bool is_large = plan->has_roster && plan->nodes > ENGINE_NODES_MIN;
    return is_large ? (uint32_t)plan->nodes : ENGINE_NODES_MIN;
}

static struct referee *new_referee(const struct run *r)
{
    const struct plan *plan = r->plan;
    const struct referee_config config = {
        .params = plan->params,
        .latency_max_ns = plan->latency.max_ns,
        .has_roster = plan->has_roster,
        .settle_ns = plan->settle_ns,
        .drain_ns = plan->drain_ns,
        .capacity = capacity(plan),
        .takeover = plan->takeover,
        .is_crowded = plan->broker_ns > 0,
        .lossy =
            plan->loss > 0 || plan->broker_ns > 0 || plan->latency.max_ns > plan->params.gap_ns,
    };
    return referee_new(r->world, &config);
}

static void end(struct run *r, struct outcome *outcome)
{
    int64_t now_ns = world_now_ns(r->world);
    referee_check_deadlines(r->referee, now_ns);
    if (r->observers->measure != NULL) {
        measure_end(r->observers->measure, now_ns);
    }
    outcome->violations = referee_violations(r->referee);
    if (outcome->violations > 0) {
        outcome->first = *referee_first(r->referee);
    }
    trace_hash(r->trace, outcome->hash);
    referee_free(r->referee);
    trace_free(r->trace);
    world_free(r->world);
}

void run(const struct plan *plan, uint64_t seed, const struct observers *observers,
         struct outcome *outcome)
{
    struct run r = {.plan = plan, .seed = seed, .observers = observers};
    const struct world_config config = {
        .seed = seed,
        .params = plan->params,
        .latency = plan->latency,
        .loss = plan->loss,
        .duplicates = plan->duplicates,
        .broker_ns = plan->broker_ns,
        .keepalive_ns = plan->broker_ns > 0 ? KEEPALIVE_NS : 0,
        .hints = plan->hints,
        .takeover = plan->takeover,
        .has_roster = plan->has_roster,
        .settle_ns = plan->settle_ns,
        .drain_ns = plan->drain_ns,
        .capacity = capacity(plan),
        .watch = watch,
        .watch_context = &r,
    };
    r.world = world_new(&config);
    r.trace = trace_new(r.world, observers->trace);
    r.referee = new_referee(&r);
    if (observers->measure != NULL) {
        measure_begin(observers->measure, r.world, &plan->params);
    }
    if (observers->plot != NULL) {
        plot_begin(observers->plot, r.world);
    }
    if (observers->html != NULL) {
        html_begin(observers->html, r.world);
    }
    start_all(&r);
    run_cycles(&r);
    end(&r, outcome);
}
