// SPDX-License-Identifier: MIT
// Random worlds with several links, each with its own faults at each node (rules B1 to B3).
//
// usage: link_swarm WORLDS [FIRST_SEED]
//
// The seed selects the climate. The exit status is 1 if a world breaks one of these checks:
//
//   two leaders  two nodes that share a working link are both the steady leader
//   disturbed    a role, an index or a member changes although every pair has a working link
//   no leader    no steady leader follows within the failover bound, with every pair connected
//   unheard      where all links acknowledge, a node leads by a claim made while it was isolated
#include "lib/bond/rules/bond_rules.h"
#include "sim/world/world.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum { NODES_MAX = 4, FAULTS = 24 };
#define GAP_NS (100 * NS_PER_MS)
#define LEASE_NS (2 * GAP_NS)
#define LATENCY_NS (GAP_NS / 5)
// Leaders of two islands learn of each other by a heartbeat, which may be answered by another.
#define MEETING_NS (LEASE_NS * 9 / 20 + 2 * LATENCY_NS)
// A link that has worked for this long carries every packet that is still in flight.
#define ESTABLISHED_NS (2 * LATENCY_NS)

enum climate {
    SPARE,    // links fail, but each pair of nodes keeps a working link
    FAILOVER, // likewise, and nodes are also killed and frozen
    WILD,     // links and nodes fail without restriction
    CLIMATES
};
static const char *const climate_names[CLIMATES] = {"spare", "failover", "wild"};

struct port {
    bool is_down, is_cut;
    int segment;
    int64_t changed_ns;
};

struct host {
    struct port ports[BOND_MAX];
    int64_t leads_ns, until_ns; // the last term as steady leader
    int64_t killed_ns;
    int64_t claimed_ns;                  // the start of the last claim
    int64_t isolated_ns, reconnected_ns; // the last time without a working link
    // Since when the pair has shared a working link, with both awake at first. NEVER: not now.
    int64_t shared_ns[NODES_MAX];
    bool has_index;
};

struct trial {
    struct world *world;
    struct prng prng;
    enum climate climate;
    int count, links;
    bond_set acknowledging;
    struct host nodes[NODES_MAX];
    bool is_quiet;    // no role or index may change
    int64_t upset_ns; // the last fault of a node
    const char *broken;
    int64_t broken_ns;
};

static struct {
    uint64_t worlds, faults, terms, overlaps;
} totals[CLIMATES];

static int64_t max_of(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

static int draw(struct trial *t, int below)
{
    return (int)prng_below(&t->prng, (uint64_t)below);
}

static void fail(struct trial *t, const char *check)
{
    if (t->broken == NULL) {
        t->broken = check;
        t->broken_ns = world_now_ns(t->world);
    }
}

// --- Connectivity --------------------------------------------------------------------------------

static bool works(const struct port *port)
{
    return !port->is_down && !port->is_cut;
}

static bool share_link(const struct trial *t, int a, int b)
{
    int64_t by_ns = world_now_ns(t->world) - ESTABLISHED_NS;
    for (int i = 0; i < t->links; i++) {
        const struct port *one = &t->nodes[a].ports[i], *other = &t->nodes[b].ports[i];
        if (works(one) && works(other) && one->segment == other->segment &&
            max_of(one->changed_ns, other->changed_ns) <= by_ns) {
            return true;
        }
    }
    return false;
}

static bool all_share_links(const struct trial *t)
{
    bool all = true;
    for (int a = 0; a < t->count; a++) {
        for (int b = 0; b < a; b++) {
            all &= share_link(t, a, b);
        }
    }
    return all;
}

static bool is_awake(const struct trial *t, int node)
{
    return world_is_running(t->world, node) && !world_is_frozen(t->world, node);
}

// A pair that has met stays so while it shares a link: a frozen or killed leader's `until` counts.
static void update_pair(struct trial *t, int a, int b)
{
    int64_t now_ns = world_now_ns(t->world), *shared_ns = &t->nodes[a].shared_ns[b];
    bool has_met = *shared_ns != NEVER && now_ns >= *shared_ns + MEETING_NS;
    if (!share_link(t, a, b) || (!has_met && !(is_awake(t, a) && is_awake(t, b)))) {
        *shared_ns = NEVER;
    } else if (*shared_ns == NEVER) {
        *shared_ns = now_ns;
    }
}

static void update_connectivity(struct trial *t)
{
    int64_t now_ns = world_now_ns(t->world);
    for (int a = 0; a < t->count; a++) {
        struct host *node = &t->nodes[a];
        bool is_connected = false;
        for (int i = 0; i < t->links; i++) {
            is_connected |= works(&node->ports[i]);
        }
        if (!is_connected && node->reconnected_ns != NEVER) {
            node->isolated_ns = now_ns;
            node->reconnected_ns = NEVER;
        } else if (is_connected && node->reconnected_ns == NEVER) {
            node->reconnected_ns = now_ns;
        }
        for (int b = 0; b < a; b++) {
            update_pair(t, a, b);
        }
    }
}

// --- Checks --------------------------------------------------------------------------------------

// The successor of a killed process cannot meet the other node on behalf of that process.
static bool died_before(const struct host *node, int64_t met_ns)
{
    return node->leads_ns <= node->killed_ns && node->killed_ns < met_ns;
}

// Must precede each change of a term or of the connectivity, and then finds every overlap.
static void check_leaders(struct trial *t)
{
    int64_t now_ns = world_now_ns(t->world);
    for (int a = 0; a < t->count; a++) {
        for (int b = 0; b < a; b++) {
            const struct host *one = &t->nodes[a], *other = &t->nodes[b];
            if (one->shared_ns[b] == NEVER) {
                continue;
            }
            int64_t met_ns = one->shared_ns[b] + MEETING_NS;
            int64_t from_ns = max_of(max_of(one->leads_ns, other->leads_ns), met_ns);
            if (!died_before(one, met_ns) && !died_before(other, met_ns) && from_ns < now_ns &&
                from_ns < one->until_ns && from_ns < other->until_ns) {
                fail(t, "two leaders");
            }
        }
    }
}

static int64_t last_until_ns(const struct trial *t)
{
    int64_t until_ns = 0;
    for (int i = 0; i < t->count; i++) {
        until_ns = max_of(until_ns, t->nodes[i].until_ns);
    }
    return until_ns;
}

static void begin_term(struct trial *t, struct host *node)
{
    int64_t now_ns = world_now_ns(t->world);
    bool needs_acks = t->acknowledging == (1U << t->links) - 1;
    bool was_isolated = node->reconnected_ns != NEVER && node->isolated_ns < node->claimed_ns &&
                        node->claimed_ns < node->reconnected_ns;
    if (needs_acks && was_isolated && now_ns < node->reconnected_ns + GAP_NS / 2) {
        fail(t, "unheard");
    }
    totals[t->climate].terms++;
    totals[t->climate].overlaps += last_until_ns(t) > now_ns;
    node->leads_ns = now_ns;
}

static void on_event(struct trial *t, int index, const struct event *event)
{
    struct host *node = &t->nodes[index];
    int64_t now_ns = world_now_ns(t->world);
    bool is_change = event->type == EVENT_UNSTEADY || event->type == EVENT_SETTLING ||
                     event->type == EVENT_LEAVE || event->type == EVENT_DETAG;
    if (event->type == EVENT_STEADY) {
        check_leaders(t);
        is_change = node->until_ns < now_ns;
        if (is_change) {
            begin_term(t, node);
        }
        node->until_ns = world_steady_until_ns(t->world, index);
    } else if (event->type == EVENT_UNSTEADY) {
        check_leaders(t);
        node->until_ns = node->until_ns < now_ns ? node->until_ns : now_ns - 1;
    } else if (event->type == EVENT_SETTLED || event->type == EVENT_SETTLING) {
        node->has_index = event->type == EVENT_SETTLED && (int)event->roster.count == t->count;
    }
    if (is_change && t->is_quiet) {
        fail(t, "disturbed");
    }
}

static void watch(void *context, const struct world_event *event)
{
    struct trial *t = context;
    const struct effect *effect = event->type == WORLD_EFFECT ? event->effect : NULL;
    if (effect != NULL && effect->type == EFFECT_EVENT) {
        on_event(t, event->node, &effect->event);
    } else if (effect != NULL && effect->type == EFFECT_NOTE && effect->noted.note == NOTE_CLAIM) {
        t->nodes[event->node].claimed_ns = event->now_ns;
    }
}

// --- Faults --------------------------------------------------------------------------------------

static void run_for(struct trial *t, int64_t span_ns)
{
    int64_t first_ns = span_ns < ESTABLISHED_NS ? span_ns : ESTABLISHED_NS;
    world_run(t->world, world_now_ns(t->world) + first_ns);
    update_connectivity(t); // the last change may have established a link
    world_run(t->world, world_now_ns(t->world) + span_ns - first_ns);
    check_leaders(t);
}

static void apply_port(struct trial *t, int node, int link, const struct port *old)
{
    const struct port *port = &t->nodes[node].ports[link];
    bool is_tcp = (t->acknowledging >> link & 1) != 0;
    if (!old->is_down && (port->is_down || (is_tcp && works(port)))) {
        world_bond_link(t->world, node, link, false); // TCP loses no packet without reconnecting
    }
    world_bond_route(t->world, node, link, port->segment, port->is_cut);
    if (!port->is_down && (old->is_down || (is_tcp && works(port)))) {
        world_bond_link(t->world, node, link, true);
    }
}

// One link goes down, falls silent, is split or heals, at one node or at all nodes.
static void change_link(struct trial *t)
{
    static const struct port states[] = {
        {.is_down = true}, {.is_cut = true}, {.segment = 1}, {0}, {0}, {0}};
    int link = draw(t, t->links), only = draw(t, 3) > 0 ? draw(t, t->count) : -1;
    struct port state = states[draw(t, sizeof states / sizeof *states)], old[NODES_MAX];
    bool changes[NODES_MAX];
    state.changed_ns = world_now_ns(t->world);
    for (int i = 0; i < t->count; i++) {
        old[i] = t->nodes[i].ports[link];
        bool is_same = old[i].is_down == state.is_down && old[i].is_cut == state.is_cut &&
                       old[i].segment == state.segment;
        changes[i] = (only < 0 || only == i) && !is_same && !world_is_frozen(t->world, i);
        t->nodes[i].ports[link] = changes[i] ? state : old[i];
    }
    bool is_allowed = t->climate == WILD || all_share_links(t);
    for (int i = 0; i < t->count; i++) {
        if (changes[i] && is_allowed) {
            apply_port(t, i, link, &old[i]);
            totals[t->climate].faults += !works(&state) || state.segment != 0;
        } else {
            t->nodes[i].ports[link] = old[i];
        }
    }
}

static void change_node(struct trial *t, int node)
{
    t->upset_ns = world_now_ns(t->world);
    if (!world_is_running(t->world, node)) {
        world_start(t->world, node);
    } else if (world_is_frozen(t->world, node)) {
        world_thaw(t->world, node);
    } else if (draw(t, 2) == 0) {
        t->nodes[node].killed_ns = t->upset_ns;
        world_kill(t->world, node);
    } else {
        world_freeze(t->world, node);
    }
}

// --- Worlds --------------------------------------------------------------------------------------

static void create_world(struct trial *t, uint64_t seed)
{
    *t = (struct trial){.prng = {~seed}, .climate = (enum climate)(seed % CLIMATES)};
    t->count = 2 + draw(t, NODES_MAX - 1);
    t->links = draw(t, 3) > 0 ? 2 : 3 + draw(t, BOND_MAX - 2);
    t->acknowledging = draw(t, 3) == 0 ? (1U << t->links) - 1 : (bond_set)draw(t, 1 << t->links);
    struct world_config config = {.seed = seed,
                                  .params = params_default,
                                  .latency = {.max_ns = LATENCY_NS},
                                  .skew_ppm = 1000,
                                  .keepalive_ns = 10 * GAP_NS / 3,
                                  .takeover = TAKEOVER_SLOT, // as in every encrypted group
                                  .has_roster = true,
                                  .links = t->links,
                                  .acknowledging_links = t->acknowledging,
                                  .watch = watch,
                                  .watch_context = t};
    config.params.gap_ns = GAP_NS;
    config.params.cycle_ns = 20 * GAP_NS / 3;
    t->world = world_new(&config);
    for (int i = 0; i < t->count; i++) {
        world_add(t->world, (char[]){(char)('a' + i), '\0'}, i);
        for (int j = 0; j < NODES_MAX; j++) {
            t->nodes[i].shared_ns[j] = NEVER;
        }
    }
    for (int i = 0; i < t->count; i++) {
        world_start(t->world, i);
    }
}

static bool is_settled(const struct trial *t)
{
    bool all = last_until_ns(t) > world_now_ns(t->world);
    for (int i = 0; i < t->count; i++) {
        all &= t->nodes[i].has_index;
    }
    return all;
}

static void check_has_leader(struct trial *t)
{
    bool any_awake = false;
    for (int i = 0; i < t->count; i++) {
        any_awake |= is_awake(t, i);
    }
    int64_t vacant_ns = world_now_ns(t->world) - max_of(last_until_ns(t), t->upset_ns);
    if (any_awake && vacant_ns > 30 * GAP_NS) {
        fail(t, "no leader");
    }
}

static void play(struct trial *t)
{
    run_for(t, 5 * GAP_NS);
    for (int i = 0; t->climate == SPARE && !is_settled(t); i++) {
        if (i == 100) {
            fail(t, "no leader");
            return;
        }
        run_for(t, GAP_NS);
    }
    t->is_quiet = t->climate == SPARE;
    for (int i = 0; i < FAULTS && t->broken == NULL; i++) {
        if (t->climate != SPARE && draw(t, 5) == 0) {
            change_node(t, draw(t, t->count));
        } else {
            change_link(t);
        }
        update_connectivity(t);
        run_for(t, prng_between(&t->prng, 0, draw(t, 3) == 0 ? 6 * GAP_NS : GAP_NS));
        if (t->climate != WILD) {
            check_has_leader(t);
        }
    }
}

int main(int argc, char **argv)
{
    uint64_t worlds = argc > 1 ? strtoull(argv[1], NULL, 10) : 0, broken = 0;
    uint64_t first = argc > 2 ? strtoull(argv[2], NULL, 10) : 1;
    if (worlds == 0 || argc > 3) {
        fputs("usage: link_swarm WORLDS [FIRST_SEED]\n", stderr);
        return 2;
    }
    for (uint64_t seed = first; seed < first + worlds && broken < 10; seed++) {
        struct trial t;
        create_world(&t, seed);
        play(&t);
        totals[t.climate].worlds++;
        if (t.broken != NULL) {
            printf("not ok seed %" PRIu64 " (%s, %d nodes, %d links): %s at %.3f s\n", seed,
                   climate_names[t.climate], t.count, t.links, t.broken, (double)t.broken_ns / 1e9);
            broken++;
        }
        world_free(t.world);
    }
    for (int i = 0; i < CLIMATES && broken == 0; i++) {
        printf("ok %s: %" PRIu64 " worlds, %" PRIu64 " link faults, %" PRIu64 " terms, %" PRIu64
               " of them beside the leader of another island\n",
               climate_names[i], totals[i].worlds, totals[i].faults, totals[i].terms,
               totals[i].overlaps);
    }
    return broken > 0;
}
