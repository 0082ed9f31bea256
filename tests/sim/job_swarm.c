// SPDX-License-Identifier: MIT
// Runs a job in random fleets under random faults, and lets the job's referee judge it.
//
//   job_swarm [--runs WORLDS] [--first SEED] [--only KIND]
//       runs WORLDS (500) worlds of each kind, from SEED (1) on, and lists those with a violation;
//       without --only, the kinds with predictions, orders or reloads run a quarter of that number
//   job_swarm -t KIND SEED
//       prints the trace of one world
//   job_swarm -i VIOLATION KIND WORLDS
//       prints the first world with that violation; fails if there is none
#include "campaign.h"
#include "commands/command_episode.h"
#include "raft/cluster_election.h"
#include "sim/job/episode.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

enum { WORLDS = 500 };

static const struct kind {
    const char *name;
    bool has_acks, has_presence, is_strict, is_declared, is_predicted, has_orders, is_move;
    bool has_commands, has_reloads;
    enum takeover takeover;
} kinds[] = {
    {.name = "udp"},
    {.name = "broker", .has_acks = true, .has_presence = true},
    {.name = "slot", .has_acks = true, .has_presence = true, .takeover = TAKEOVER_SLOT},
    {.name = "strict", .is_strict = true},
    {.name = "service-udp", .is_declared = true},
    {.name = "service-broker", .has_acks = true, .has_presence = true, .is_declared = true},
    {.name = "predict-udp", .is_predicted = true},
    {.name = "predict-strict", .is_strict = true, .is_predicted = true},
    {.name = "predict-service-udp", .is_declared = true, .is_predicted = true},
    {.name = "predict-service-broker",
     .has_acks = true,
     .has_presence = true,
     .is_declared = true,
     .is_predicted = true},
    {.name = "orders-udp", .has_orders = true},
    {.name = "orders-broker",
     .has_acks = true,
     .has_presence = true,
     .is_declared = true,
     .has_orders = true},
    {.name = "orders-strict", .is_strict = true, .has_orders = true},
    {.name = "move-udp", .has_orders = true, .is_move = true},
    {.name = "move-service-broker",
     .has_acks = true,
     .has_presence = true,
     .is_declared = true,
     .has_orders = true,
     .is_move = true},
    {.name = "commands", .is_declared = true, .has_orders = true, .has_commands = true},
    {.name = "reload-udp", .has_reloads = true},
    {.name = "reload-strict", .is_strict = true, .has_reloads = true},
    {.name = "reload-service-broker",
     .has_acks = true,
     .has_presence = true,
     .is_declared = true,
     .has_reloads = true},
};

enum { KINDS = sizeof kinds / sizeof *kinds, SEED_STRIDE = 10 }; // a new kind keeps the seeds

static struct job_election *draw_strict(const struct episode_plan *plan, struct prng *prng)
{
    bool is_busy = prng_below(prng, 3) == 0; // a transfer must often wait for the successor's disk
    const struct cluster_config config = {
        .seed = prng_bits(prng),
        .nodes = (uint32_t)plan->hosts,
        .founders = (uint32_t)plan->hosts,
        .election_ns = plan->election_ns,
        .latency = {NS_PER_MS / 10, 5 * NS_PER_MS},
        .skew = 1e-4,
        .flush = {NS_PER_MS / 10, (is_busy ? 50 : 10) * NS_PER_MS},
        .flushed = 0.5,
        .headers = 512,
        .bytes = 8192,
        .append = 1024,
        .compact = 128};
    return cluster_election_new(&config, is_busy ? 130 * NS_PER_MS : 0, plan->trace);
}

static struct job_verdict play(const struct kind *kind, uint64_t seed, FILE *trace)
{
    static const int sizes[] = {2, 2, 2, 2, 3, 3, 4, 5}, strict_sizes[] = {2, 3, 3, 3, 3, 3, 4, 5};
    struct prng prng = {seed * SEED_STRIDE + (uint64_t)(kind - kinds)};
    struct episode_plan plan = {.hosts =
                                    (kind->is_strict ? strict_sizes : sizes)[prng_below(&prng, 8)],
                                .params = params_default,
                                .has_acks = kind->has_acks,
                                .has_presence = kind->has_presence,
                                .takeover = kind->takeover,
                                .is_declared = kind->is_declared,
                                .has_reloads = kind->has_reloads,
                                .election_ns = NS_PER_S,
                                .trace = trace};
    if (prng_below(&prng, 3) == 0) {
        plan.params.gap_ns = NS_PER_S / 2;
        plan.params.cycle_ns = 3 * NS_PER_S;
    }
    plan.latency = (struct latency){.min_ns = NS_PER_MS / 10, .max_ns = plan.params.gap_ns / 50};
    plan.has_preemption = !kind->is_strict && prng_below(&prng, 5) == 0;
    plan.has_companion = prng_below(&prng, 3) == 0;
    if (kind->is_strict && kind->is_predicted) {
        plan.hosts = MAX(plan.hosts, 3); // the verdict of two voters is never ok
    }
    if (kind->is_move) {
        plan.hosts = MAX(plan.hosts, 3); // a pair leaves no choice
        plan.has_preemption = false;
    }
    if (kind->has_commands) {
        plan.hosts = plan.hosts < 5 ? MIN(plan.hosts, 3) : 4;
        plan.params = params_default;
        plan.has_preemption = false;
    }
    plan.strict = kind->is_strict ? draw_strict(&plan, &prng) : NULL;
    if (trace != NULL) {
        fprintf(trace, "%d hosts, gap %g s%s\n", plan.hosts, (double)plan.params.gap_ns / 1e9,
                plan.has_preemption ? ", a preempts" : "");
    }
    if (kind->has_commands) {
        return episode_command(&plan, prng_bits(&prng));
    }
    if (kind->has_orders) {
        return (kind->is_move ? episode_move : episode_operate)(&plan, prng_bits(&prng));
    }
    return (kind->is_predicted ? episode_predict : episode_run)(&plan, prng_bits(&prng));
}

// Returns whether there was a violation.
static bool print_violations(const struct kind *kind, uint64_t seed,
                             const struct job_verdict *verdict)
{
    bool has_any = false;
    for (int i = 0; i < JOB_VIOLATIONS; i++) {
        if (verdict->counts[i] > 0) {
            printf("    job_swarm -t %s %" PRIu64 ": %s\n", kind->name, seed, verdict->first[i]);
            has_any = true;
        }
    }
    return has_any;
}

static bool run_kind(const struct kind *kind, uint64_t first, uint64_t runs)
{
    uint64_t broken = 0, count = 0;
    for (uint64_t seed = first; seed < first + runs; seed++) {
        const struct job_verdict verdict = play(kind, seed, NULL);
        broken += print_violations(kind, seed, &verdict);
        count += kind->is_predicted || kind->has_orders ? verdict.was_ok : (uint64_t)verdict.stops;
    }
    printf("%s %" PRIu64 " %s worlds with a job from %" PRIu64 " on: %" PRIu64 " %s, %" PRIu64
           " worlds with a violation\n",
           broken == 0 ? "ok" : "not ok", runs, kind->name, first, count,
           kind->is_predicted || kind->has_orders ? "promises" : "stops", broken);
    return broken == 0;
}

static bool seek(const char *violation, const struct kind *kind, uint64_t runs)
{
    for (uint64_t seed = 1; seed <= runs; seed++) {
        const struct job_verdict verdict = play(kind, seed, NULL);
        for (int i = 0; i < JOB_VIOLATIONS; i++) {
            if (verdict.counts[i] > 0 &&
                strcmp(job_violation_name((enum job_violation)i), violation) == 0) {
                printf("%s %" PRIu64 ": %s\n", kind->name, seed, verdict.first[i]);
                return true;
            }
        }
    }
    return false;
}

static const struct kind *find_kind(const char *name)
{
    for (const struct kind *kind = kinds; kind < kinds + KINDS; kind++) {
        if (strcmp(kind->name, name) == 0) {
            return kind;
        }
    }
    fprintf(stderr, "job_swarm: no such kind: %s\n", name);
    exit(2);
}

int main(int argc, char **argv)
{
    struct campaign campaign;
    if (argc == 4 && strcmp(argv[1], "-t") == 0) {
        uint64_t seed = campaign_number(argv[3]);
        const struct job_verdict verdict = play(find_kind(argv[2]), seed, stdout);
        return print_violations(find_kind(argv[2]), seed, &verdict);
    }
    if (argc == 5 && strcmp(argv[1], "-i") == 0) {
        return !seek(argv[2], find_kind(argv[3]), campaign_number(argv[4]));
    }
    if (campaign_read(&campaign, argc, argv) != argc || campaign.table) {
        fputs("usage: job_swarm [--runs WORLDS] [--first SEED] [--only KIND]\n"
              "       job_swarm -t KIND SEED | -i VIOLATION KIND WORLDS\n",
              stderr);
        return 2;
    }
    const struct kind *only = campaign.only != NULL ? find_kind(campaign.only) : NULL;
    bool ok = true;
    for (const struct kind *kind = kinds; kind < kinds + KINDS; kind++) {
        if (only == NULL || only == kind) {
            uint64_t runs = campaign.runs > 0 ? campaign.runs : WORLDS;
            if (only == NULL && (kind->is_predicted || kind->has_orders || kind->has_reloads)) {
                runs = (runs + 3) / 4;
            }
            ok &= run_kind(kind, campaign.first > 0 ? campaign.first : 1, runs);
        }
    }
    return ok ? EXIT_SUCCESS : EXIT_FAILURE;
}
