// SPDX-License-Identifier: MIT
// Runs Raft clusters under random faults, and checks the invariants of each.
//
//   cluster_swarm [WORLDS [FIRST]]
//       runs WORLDS (500) random and WORLDS aimed worlds, from seed FIRST (1)
//   cluster_swarm -t random|aimed SEED
//       prints the trace of one world
//   cluster_swarm -r RULING random|aimed [WORLDS [FIRST]]
//       prints the first world whose first violation is of that invariant; fails if there is none
//
// A world lasts 20 s. Then all faults end, and a leader must be elected and remain. Half of
// the worlds also have operators' and disks' faults: differing election timeouts, and slow, hung,
// damaged and rolled-back disks.
#include "base/util/time_units.h"
#include "cluster_referee.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { WORLD_S = 20, QUIET_T = 10, ELECTION_MIN_MS = 400, ELECTION_MAX_MS = 2500 };

struct storm {
    struct cluster *cluster;
    struct cluster_referee *referee;
    struct prng prng;
    bool is_aimed, is_traced;
    bool is_rough;      // has operators' and disks' faults
    struct span flush;  // of a healthy disk
    uint64_t number;    // of calls and reads
    int64_t aim_ns;     // when a fault is to hit
    uint32_t target;    // the member that the fault hits
    uint64_t elections; // counted
};

// --- Trace ---------------------------------------------------------------------------------------

static const char *effect_text(enum raft_effect_type type)
{
    static const char *const texts[] = {
        [RAFT_LEASE_ACQUIRED] = "tag",       [RAFT_LEASE_RENEWED] = "renew",
        [RAFT_LEASE_ENDED] = "untag",        [RAFT_LEADER] = "leader",
        [RAFT_MEMBERS_CHANGED] = "members",  [RAFT_REMOVED] = "removed",
        [RAFT_SAFETY_VIOLATION] = "paradox",
    };
    return texts[type] != NULL ? texts[type] : "?";
}

static void print_event(const struct storm *s, const struct cluster_event *what)
{
    static const char *const texts[] = {
        [CLUSTER_EVENT_START] = "starts",       [CLUSTER_EVENT_KILLED] = "ends",
        [CLUSTER_EVENT_ELECTED] = "is elected", [CLUSTER_EVENT_APPLY] = "applies",
        [CLUSTER_EVENT_CALL] = "call",          [CLUSTER_EVENT_CALL_DONE] = "done",
        [CLUSTER_EVENT_INSTALL] = "installs",   [CLUSTER_EVENT_READ] = "reads",
        [CLUSTER_EVENT_READ_DONE] = "has read", [CLUSTER_EVENT_DATA_LOST] = "loses data",
        [CLUSTER_EVENT_CHANGE] = "changes",
    };
    double at_s = (double)cluster_now_ns(s->cluster) / 1e9;
    if (what->type == CLUSTER_EVENT_EFFECT) {
        printf("%9.4f %u %s %" PRIu64 "\n", at_s, what->node + 1, effect_text(what->effect->type),
               what->effect->type == RAFT_LEADER ? what->effect->id : 0);
    } else if (what->type == CLUSTER_EVENT_SEND) {
        const struct raft_message *m = what->message;
        printf("%9.4f %u -> %" PRIu64 " type %d term %" PRIu64 " at %" PRIu64 "/%" PRIu64
               " +%u %s%s\n",
               at_s, what->node + 1, m->to, (int)m->type, m->term, m->index, m->index_term,
               m->count, m->ok ? "ok " : "", m->is_pre_vote ? "pre" : "");
    } else if (what->type != CLUSTER_EVENT_STEP) {
        printf("%9.4f %u %s %" PRIu64 " %" PRIu64 "\n", at_s, what->node + 1, texts[what->type],
               what->number, what->index);
    }
}

// --- Aim -----------------------------------------------------------------------------------------

// Returns whether the event attracts an aimed fault: an election, a configuration or a snapshot.
static bool is_notable(const struct cluster_event *what)
{
    return what->type == CLUSTER_EVENT_ELECTED || what->type == CLUSTER_EVENT_INSTALL ||
           (what->type == CLUSTER_EVENT_SEND && what->message->type == RAFT_TIMEOUT_NOW) ||
           (what->type == CLUSTER_EVENT_EFFECT && what->effect->type == RAFT_MEMBERS_CHANGED);
}

static void watch(void *context, const struct cluster *cluster, const struct cluster_event *what)
{
    struct storm *s = context;
    cluster_referee_observe(s->referee, cluster, what);
    s->elections += what->type == CLUSTER_EVENT_ELECTED;
    if (s->is_traced) {
        print_event(s, what);
    }
    if (s->is_aimed && s->aim_ns == INT64_MAX && is_notable(what)) {
        s->aim_ns = cluster_now_ns(cluster) + prng_between(&s->prng, NS_PER_MS, 40 * NS_PER_MS);
        s->target = what->node;
    }
}

// --- Actions -------------------------------------------------------------------------------------

static uint32_t any(struct storm *s)
{
    return (uint32_t)prng_below(&s->prng, cluster_size(s->cluster));
}

// Prefers the leader, whose faults matter most.
static uint32_t pick_target(struct storm *s)
{
    int leader = cluster_leader(s->cluster);
    return leader >= 0 && prng_bernoulli(&s->prng, 0.7) ? (uint32_t)leader : any(s);
}

static void heal(struct storm *s)
{
    for (uint32_t i = 0; i < cluster_size(s->cluster); i++) {
        for (uint32_t j = 0; j < cluster_size(s->cluster); j++) {
            cluster_cut(s->cluster, i, j, false);
        }
    }
}

// Cuts some members off from the others, in one direction or both.
static void split(struct storm *s)
{
    uint64_t side = prng_bits(&s->prng);
    bool one_way = prng_bernoulli(&s->prng, 0.3);
    for (uint32_t i = 0; i < cluster_size(s->cluster); i++) {
        for (uint32_t j = 0; j < cluster_size(s->cluster); j++) {
            bool differ = (side >> i & 1) != (side >> j & 1);
            cluster_cut(s->cluster, i, j, differ && (!one_way || (side >> i & 1) != 0));
        }
    }
}

static void isolate(struct storm *s, uint32_t node)
{
    bool out = prng_bernoulli(&s->prng, 0.8), in = !out || prng_bernoulli(&s->prng, 0.7);
    for (uint32_t i = 0; i < cluster_size(s->cluster); i++) {
        cluster_cut(s->cluster, node, i, out && i != node);
        cluster_cut(s->cluster, i, node, in && i != node);
    }
}

static void toggle(struct storm *s, uint32_t node, bool freezes)
{
    if (cluster_raft(s->cluster, node) == NULL) {
        cluster_start(s->cluster, node);
    } else if (cluster_is_frozen(s->cluster, node)) {
        cluster_thaw(s->cluster, node);
    } else if (freezes) {
        cluster_freeze(s->cluster, node);
    } else {
        if (prng_bernoulli(&s->prng, 0.3)) {
            cluster_stop(s->cluster, node);
        }
        cluster_kill(s->cluster, node);
    }
}

static void change(struct storm *s)
{
    uint64_t role = prng_below(&s->prng, 5);
    cluster_change(s->cluster, pick_target(s), any(s) + 1,
                   role < 3    ? RAFT_VOTER
                   : role == 3 ? RAFT_OBSERVER
                               : RAFT_NO_MEMBER);
}

static void hint(struct storm *s)
{
    uint32_t about = pick_target(s);
    for (uint32_t i = 0; i < cluster_size(s->cluster); i++) {
        cluster_hint_gone(s->cluster, i, about + 1);
    }
}

static void fault(struct storm *s, uint32_t node)
{
    switch (prng_below(&s->prng, 8)) {
    case 0:
    case 1:
        toggle(s, node, false);
        return;
    case 2:
        toggle(s, node, true);
        return;
    case 3:
        split(s);
        return;
    case 4:
        isolate(s, node);
        return;
    default:
        heal(s);
        return;
    }
}

static void kill_if_up(struct storm *s, uint32_t node)
{
    if (cluster_raft(s->cluster, node) != NULL) {
        cluster_kill(s->cluster, node);
    }
}

// Returns whether the voters with intact data are a majority in each running member's
// configuration, if `victim` loses its data too.
static bool has_intact_majority(const struct storm *s, uint32_t victim)
{
    bool is_known = false;
    for (uint32_t i = 0; i < cluster_size(s->cluster); i++) {
        const struct raft *raft = cluster_raft(s->cluster, i);
        bool is_committed;
        const struct raft_members *members =
            raft != NULL ? raft_members(raft, &is_committed) : NULL;
        uint32_t voters = 0, intact = 0;
        for (uint32_t j = 0; members != NULL && j < members->count; j++) {
            uint32_t node = (uint32_t)members->list[j].id - 1;
            voters += members->list[j].votes;
            intact +=
                members->list[j].votes && node != victim && !cluster_lacks_data(s->cluster, node);
        }
        if (voters > 0 && intact <= voters / 2) {
            return false;
        }
        is_known |= voters > 0;
    }
    return is_known;
}

// Most losses leave a majority intact, because a group cannot recover from the others.
static void lose_data(struct storm *s, uint32_t node)
{
    if (!has_intact_majority(s, node) && prng_bernoulli(&s->prng, 0.9)) {
        return;
    }
    kill_if_up(s, node);
    if (prng_bernoulli(&s->prng, 0.3)) {
        cluster_damage_disk(s->cluster, node);
    } else {
        cluster_roll_back_disk(s->cluster, node);
    }
    cluster_start(s->cluster, node);
}

static void rough_fault(struct storm *s)
{
    uint32_t node = pick_target(s);
    switch (prng_below(&s->prng, 10)) {
    case 0:
    case 1:
        kill_if_up(s, node);
        cluster_set_election_ns(
            s->cluster, node, prng_between(&s->prng, ELECTION_MIN_MS, ELECTION_MAX_MS) * NS_PER_MS);
        cluster_start(s->cluster, node);
        return;
    case 2:
        cluster_set_disk_latency(s->cluster, any(s), (struct span){NS_PER_S / 4, NS_PER_S});
        return;
    case 3:
        cluster_hang_disk(s->cluster, node);
        return;
    case 4:
    case 5:
        lose_data(s, any(s));
        return;
    case 6:
    case 7:
        cluster_copy_disk(s->cluster, any(s));
        return;
    default:
        cluster_set_disk_latency(s->cluster, node, s->flush);
        cluster_resume_disk(s->cluster, node);
        return;
    }
}

static void action(struct storm *s)
{
    uint64_t which = prng_below(&s->prng, 40);
    if (which < 18) {
        cluster_call(s->cluster, pick_target(s), ++s->number);
    } else if (which < 26) {
        cluster_read(s->cluster, pick_target(s), ++s->number);
    } else if (which < 30) {
        change(s);
    } else if (which == 30) {
        cluster_transfer(s->cluster, pick_target(s), prng_below(&s->prng, 3) == 0 ? 0 : any(s) + 1);
    } else if (which == 31) {
        cluster_compact(s->cluster, any(s));
    } else if (which == 32) {
        hint(s);
    } else if (which < 37) {
        fault(s, pick_target(s));
    } else if (which < 39 && s->is_rough) {
        rough_fault(s);
    }
}

// --- A world -------------------------------------------------------------------------------------

static struct cluster_config draw_config(struct prng *prng, uint64_t seed)
{
    int64_t slowest = prng_between(prng, NS_PER_MS, 40 * NS_PER_MS);
    bool is_memory = prng_bernoulli(prng, 0.2);
    return (struct cluster_config){
        .seed = seed,
        .nodes = 6,
        .founders = (uint32_t)prng_between(prng, 1, 5),
        .election_ns = NS_PER_S,
        .latency = {prng_between(prng, NS_PER_MS / 10, slowest), slowest},
        .loss = prng_bernoulli(prng, 0.5) ? (double)prng_below(prng, 60) / 1000 : 0,
        .twice = prng_bernoulli(prng, 0.3) ? 0.05 : 0,
        .shuffled = prng_bernoulli(prng, 0.3),
        .skew = (double)prng_below(prng, 49) / 1000,
        .flush = is_memory
                     ? (struct span){0, 0}
                     : (struct span){NS_PER_MS / 10, prng_between(prng, NS_PER_MS, 60 * NS_PER_MS)},
        .flushed = 0.5,
        .headers = 128,
        .bytes = 4096,
        .append = prng_bernoulli(prng, 0.5) ? 0 : 4096,
        .compact = prng_bernoulli(prng, 0.8) ? (uint32_t)prng_between(prng, 5, 60) : 60,
        .guards_rollbacks = true,
    };
}

static void run_faults(struct storm *s)
{
    while (cluster_now_ns(s->cluster) < WORLD_S * NS_PER_S) {
        int64_t next_ns = cluster_now_ns(s->cluster) + prng_between(&s->prng, 0, 80 * NS_PER_MS);
        if (s->aim_ns <= next_ns) {
            cluster_run(s->cluster, s->aim_ns);
            fault(s, s->target);
            s->aim_ns = INT64_MAX;
        } else {
            cluster_run(s->cluster, next_ns);
            action(s);
        }
    }
}

// Q12: each member of the leader's configuration regains its data.
static void check_caught_up(struct storm *s, uint32_t leader)
{
    bool is_committed;
    const struct raft_members *members =
        raft_members(cluster_raft(s->cluster, leader), &is_committed);
    for (uint32_t i = 0; i < members->count; i++) {
        if (cluster_lacks_data(s->cluster, (uint32_t)members->list[i].id - 1)) {
            cluster_referee_add_violation(s->referee, s->cluster, RA12,
                                          "a member never catches up");
        }
    }
}

// RA12: after the last fault, a leader is elected and remains, and all members catch up. Slow disks
// stay slow, unless each entry needs its own message and flush. An old copy that no leader has
// recognized is treated as damaged.
static void check_recovery(struct storm *s, const struct cluster_config *config)
{
    int64_t election_ns = s->is_rough ? ELECTION_MAX_MS * NS_PER_MS : config->election_ns;
    heal(s);
    s->is_aimed = false;
    for (uint32_t i = 0; i < cluster_size(s->cluster); i++) {
        if (config->append == 0) {
            cluster_set_disk_latency(s->cluster, i, s->flush);
        }
        cluster_resume_disk(s->cluster, i);
        if (cluster_is_rolled_back(s->cluster, i)) {
            kill_if_up(s, i);
            cluster_damage_disk(s->cluster, i);
        }
        if (cluster_raft(s->cluster, i) == NULL || cluster_is_frozen(s->cluster, i)) {
            toggle(s, i, false);
        }
    }
    if (!has_intact_majority(s, CLUSTER_NODES_MAX)) {
        return;
    }
    cluster_run(s->cluster, cluster_now_ns(s->cluster) + QUIET_T * election_ns);
    int leader = cluster_leader(s->cluster);
    uint64_t elections = s->elections;
    if (leader < 0 || raft_lease_until_ns(cluster_raft(s->cluster, (uint32_t)leader)) == 0) {
        cluster_referee_add_violation(s->referee, s->cluster, RA12,
                                      "nobody leads though all is well");
        return;
    }
    if (cluster_call(s->cluster, (uint32_t)leader, ++s->number) != RAFT_ACCEPTED) {
        cluster_referee_add_violation(s->referee, s->cluster, RA12, "the leader takes no call");
    }
    cluster_run(s->cluster, cluster_now_ns(s->cluster) + QUIET_T * election_ns);
    if (s->elections != elections) {
        cluster_referee_add_violation(s->referee, s->cluster, RA12,
                                      "the leader changes though all is well");
    }
    check_caught_up(s, (uint32_t)leader);
}

// On lossy links, elections may fail for a long time.
static bool is_reliable(const struct cluster_config *config)
{
    return config->loss == 0;
}

// Returns whether an invariant was violated, and describes the violation in `why`.
static bool play(bool is_aimed, uint64_t seed, bool is_traced, enum raft_invariant *ruling,
                 char *why, size_t size)
{
    struct storm s = {.prng = {seed * 2 + is_aimed}, .is_aimed = is_aimed, .aim_ns = INT64_MAX};
    struct cluster_config config = draw_config(&s.prng, seed);
    int64_t at_ns;
    s.is_traced = is_traced;
    s.is_rough = seed % 2 == 0;
    s.flush = config.flush;
    s.referee = cluster_referee_new();
    s.cluster = cluster_new(&config, watch, &s);
    for (uint32_t i = 0; i < config.nodes; i++) {
        cluster_start(s.cluster, i);
    }
    run_faults(&s);
    if (is_reliable(&config)) {
        check_recovery(&s, &config);
    }
    const char *text = cluster_referee_first_violation(s.referee, ruling, &at_ns);
    if (text != NULL) {
        snprintf(why, size, "%s at %.3f s, %s", raft_invariant_name(*ruling), (double)at_ns / 1e9,
                 text);
    }
    cluster_free(s.cluster);
    cluster_referee_free(s.referee);
    return text != NULL;
}

// --- Campaigns -----------------------------------------------------------------------------------

static const char *const kinds[] = {"random", "aimed"};

static int run_kind(int type, uint64_t worlds, uint64_t first)
{
    uint64_t broken = 0;
    for (uint64_t seed = first; seed < first + worlds; seed++) {
        enum raft_invariant ruling;
        char why[256];
        if (play(type == 1, seed, false, &ruling, why, sizeof why)) {
            printf("    %s %" PRIu64 ": %s\n", kinds[type], seed, why);
            broken++;
        }
    }
    printf("%s %" PRIu64 " %s worlds of a strict group from %" PRIu64 " on: %" PRIu64 " broken\n",
           broken == 0 ? "ok" : "not ok", worlds, kinds[type], first, broken);
    return broken == 0 ? 0 : 1;
}

static int find_ruling(const char *name, int type, uint64_t worlds, uint64_t first)
{
    for (uint64_t seed = first; seed < first + worlds; seed++) {
        enum raft_invariant ruling;
        char why[256];
        if (play(type == 1, seed, false, &ruling, why, sizeof why) &&
            strcmp(raft_invariant_name(ruling), name) == 0) {
            printf("%s %" PRIu64 ": %s\n", kinds[type], seed, why);
            return 0;
        }
    }
    return 1;
}

static int kind_of(const char *word)
{
    return strcmp(word, kinds[1]) == 0;
}

static uint64_t number_of(char **argv, int argc, int i, uint64_t otherwise)
{
    return i < argc ? strtoull(argv[i], NULL, 10) : otherwise;
}

int main(int argc, char **argv)
{
    enum raft_invariant ruling;
    char why[256] = "";
    if (argc == 4 && strcmp(argv[1], "-t") == 0) {
        bool broken = play(kind_of(argv[2]) == 1, number_of(argv, argc, 3, 1), true, &ruling, why,
                           sizeof why);
        puts(why);
        return broken;
    }
    if (argc > 3 && strcmp(argv[1], "-r") == 0) {
        return find_ruling(argv[2], kind_of(argv[3]), number_of(argv, argc, 4, 2000),
                           number_of(argv, argc, 5, 1));
    }
    uint64_t worlds = number_of(argv, argc, 1, 500), first = number_of(argv, argc, 2, 1);
    return run_kind(0, worlds, first) | run_kind(1, worlds, first);
}
