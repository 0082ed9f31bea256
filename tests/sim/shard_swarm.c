// SPDX-License-Identifier: MIT
// Divides shards in random fleets under random faults, and lets their referee judge.
//
//   shard_swarm [--runs WORLDS] [--first SEED] [--only KIND]
//       runs WORLDS (300) worlds of each kind, from SEED (1) on, and lists those with a violation
//   shard_swarm -t KIND SEED
//       prints the trace of one world
//   shard_swarm -i VIOLATION KIND WORLDS
//       prints the first world with that violation; fails if there is none
#include "campaign.h"
#include "core/base/engine_state.h"
#include "core/shards/shard_data.h"
#include "service/rules/shard_job.h"
#include "sim/shards/shard_fleet.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

enum { WORLDS = 300, HOSTS_MAX = 7, COMMANDS_MAX = 8 };

// A calm world has one fault at a time and short latencies, so that moves and pauses can be judged.
// In a lossy one only the end is judged.
static const struct kind {
    const char *name;
    bool has_acks, is_calm, is_lossy, has_commands;
    int links;
} kinds[] = {
    {.name = "udp"},
    {.name = "broker", .has_acks = true},
    {.name = "links", .has_acks = true, .links = 2},
    {.name = "lossy", .is_lossy = true},
    {.name = "calm-udp", .is_calm = true},
    {.name = "calm-broker", .has_acks = true, .is_calm = true},
    {.name = "routine", .has_acks = true, .is_calm = true, .has_commands = true},
};

enum { KINDS = sizeof kinds / sizeof *kinds };

enum repair {
    REPAIR_NONE,
    REPAIR_WAIT,
    REPAIR_THAW,
    REPAIR_DISCONNECT,
    REPAIR_CONNECT,
    REPAIR_MERGE
};

struct game {
    const struct kind *kind;
    struct shard_fleet *fleet;
    struct world *world;
    struct prng prng;
    int hosts;
    int64_t gap_ns;
    bool has_layouts;
    bool is_link_down[HOSTS_MAX][2];
    enum repair repairs[HOSTS_MAX]; // a host gets no other fault while one is pending
    int64_t repair_ns[HOSTS_MAX];
    struct shard_job jobs[HOSTS_MAX][COMMANDS_MAX];
    uint32_t failing; // the shard whose command fails on every host
};

static bool chance(struct game *g, double share)
{
    return prng_bernoulli(&g->prng, share);
}

static int64_t up_to_gaps(struct game *g, int gaps)
{
    return prng_between(&g->prng, 0, gaps * g->gap_ns);
}

// --- Faults at any time --------------------------------------------------------------------------

static void plan_repair(struct game *g, int host, enum repair repair, int64_t after_ns)
{
    g->repairs[host] = repair;
    g->repair_ns[host] = world_now_ns(g->world) + after_ns;
}

static void repair(struct game *g, int host)
{
    enum repair due = world_is_running(g->world, host) ? g->repairs[host] : REPAIR_NONE;
    g->repairs[host] = REPAIR_NONE;
    if (due == REPAIR_THAW) {
        world_thaw(g->world, host);
    } else if (due == REPAIR_DISCONNECT) {
        world_link(g->world, host, false);
        plan_repair(g, host, REPAIR_CONNECT, up_to_gaps(g, 2));
    } else if (due == REPAIR_CONNECT) {
        world_link(g->world, host, true);
    }
    world_cut(g->world, host, false);
    world_set_partition(g->world, host, 0);
}

static void pass(struct game *g, int64_t span_ns)
{
    for (int64_t end_ns = world_now_ns(g->world) + span_ns; world_now_ns(g->world) < end_ns;) {
        int64_t next_ns = end_ns;
        for (int i = 0; i < g->hosts; i++) {
            next_ns = g->repairs[i] != REPAIR_NONE && g->repair_ns[i] < next_ns ? g->repair_ns[i]
                                                                                : next_ns;
        }
        shard_fleet_run(g->fleet, next_ns - world_now_ns(g->world));
        for (int i = 0; i < g->hosts; i++) {
            if (g->repairs[i] != REPAIR_NONE && g->repair_ns[i] <= next_ns) {
                repair(g, i);
            }
        }
    }
}

// The first link stays up, or both go down: otherwise two hosts might have no link in common.
static void toggle_links(struct game *g, int host)
{
    bool *is_down = g->is_link_down[host];
    for (int link = 0; link < 2; link++) {
        int which = is_down[0] ? link : 1 - link;
        if (link == 0 || (which == 0 && is_down[1] && chance(g, 0.3))) {
            is_down[which] = !is_down[which];
            world_bond_link(g->world, host, which, !is_down[which]);
            if (!is_down[which]) {
                return;
            }
        }
    }
}

static void break_connection(struct game *g, int host)
{
    int64_t span_ns = up_to_gaps(g, 5);
    struct shard_host *state = &g->fleet->hosts[host];
    int choice = (int)prng_below(&g->prng, g->kind->has_acks ? 4 : 2);
    if (g->kind->links > 0) {
        toggle_links(g, host);
    } else if (g->kind->is_lossy) {
        world_set_partition(g->world, host, 1);
        plan_repair(g, host, REPAIR_MERGE, 2 * span_ns);
    } else if (choice == 0) {
        plan_repair(g, host, REPAIR_DISCONNECT, 0);
    } else if (choice == 1) {
        state->loss_end_ns = world_now_ns(g->world) + span_ns;
        plan_repair(g, host, REPAIR_WAIT, span_ns + g->gap_ns);
    } else if (choice == 2) {
        world_cut(g->world, host, true);
        plan_repair(g, host, REPAIR_DISCONNECT, span_ns);
    } else {
        state->stall_end_ns = world_now_ns(g->world) + span_ns;
        plan_repair(g, host, REPAIR_WAIT, span_ns + g->gap_ns);
    }
}

// Half of the freezes end just before the host's lease does.
static void freeze(struct game *g, int host)
{
    int64_t until_ns = shards_until_ns(world_engine(g->world, host));
    int64_t left_ns =
        until_ns > 0 ? world_time_of(g->world, host, until_ns) - world_now_ns(g->world) : 0;
    world_freeze(g->world, host);
    plan_repair(g, host, REPAIR_THAW,
                left_ns > 1000 && chance(g, 0.5) ? left_ns - 1000 : up_to_gaps(g, 6));
}

static void start(struct game *g, int host)
{
    shard_fleet_start(g->fleet, host, g->has_layouts && chance(g, 0.4) ? SHARDS_MAX + 1 : 0);
}

static void inject_fault(struct game *g)
{
    int host = (int)prng_below(&g->prng, (uint64_t)g->hosts),
        choice = (int)prng_below(&g->prng, 10);
    const struct shard_host *state = &g->fleet->hosts[host];
    if (g->repairs[host] != REPAIR_NONE) {
        return;
    }
    if (!world_is_running(g->world, host)) {
        start(g, host);
    } else if (choice < 2) {
        world_kill(g->world, host);
        if (choice == 0) {
            start(g, host);
        }
    } else if (choice == 2) {
        shard_fleet_leave(g->fleet, host);
    } else if (choice == 3 && !state->is_leaving) {
        shard_fleet_enable(g->fleet, host, !state->is_enabled);
    } else if (choice == 4) {
        shard_fleet_set_health(g->fleet, host, !state->is_healthy);
    } else if (choice < 7) {
        freeze(g, host);
    } else {
        break_connection(g, host);
    }
}

static void restore(struct game *g, int host)
{
    const struct shard_host *state = &g->fleet->hosts[host];
    for (int link = 0; link < g->kind->links; link++) {
        if (g->is_link_down[host][link]) {
            world_bond_link(g->world, host, link, true);
        }
    }
    if (world_is_running(g->world, host) && (state->is_leaving || state->layout > SHARDS_MAX)) {
        world_stop(g->world, host);
    }
    if (world_is_running(g->world, host)) {
        shard_fleet_enable(g->fleet, host, true);
        shard_fleet_set_health(g->fleet, host, true);
    } else if (host == 0) {
        shard_fleet_start(g->fleet, host, 0);
    }
}

static void play_rough(struct game *g)
{
    int64_t interval_ns = g->gap_ns / 2 + up_to_gaps(g, 4);
    g->has_layouts = chance(g, 0.15);
    while (world_now_ns(g->world) < 50 * g->gap_ns) {
        inject_fault(g);
        pass(g, prng_between(&g->prng, 1, 2 * interval_ns));
    }
    pass(g, 11 * g->gap_ns);
    // A renewal needs its acknowledgement within about a gap, including the delay of its timer.
    struct world_config *world = &g->fleet->config.world;
    world->latency.max_ns = MIN(world->latency.max_ns, g->gap_ns / 100 * 98 - world->late_ns);
    world->loss = 0;
    for (int i = 0; i < g->hosts; i++) {
        restore(g, i);
    }
    pass(g, 30 * g->gap_ns);
    shard_fleet_check_balance(g->fleet);
}

// --- One fault at a time -------------------------------------------------------------------------

static void change_gap(struct game *g, int host)
{
    struct params params = *engine_params(world_engine(g->world, host));
    params.version++;
    g->gap_ns = params.gap_ns =
        params.gap_ns == params_default.gap_ns ? params.gap_ns / 3 : params_default.gap_ns;
    for (int i = 0; i < g->hosts; i++) {
        world_set_initial_params(g->world, i, &params);
    }
    world_set_params(g->world, host, &params);
    pass(g, 3 * params_default.gap_ns);
}

// Returns whether the host's own shards may pause.
static bool disturb(struct game *g, int host)
{
    int choice = (int)prng_below(&g->prng, 4);
    if (choice == 0) {
        change_gap(g, host);
    } else if (choice == 1) {
        freeze(g, host);
    } else if (choice == 2) {
        break_connection(g, host);
    } else {
        shard_fleet_set_health(g->fleet, host, false);
        pass(g, up_to_gaps(g, 6) + 1);
        shard_fleet_set_health(g->fleet, host, true);
    }
    pass(g, 8 * g->gap_ns);
    return choice != 0;
}

static void play_one_fault(struct game *g)
{
    struct shard_referee *referee = &g->fleet->referee;
    int host = (int)prng_below(&g->prng, (uint64_t)g->hosts), running = 0;
    for (int i = 0; i < g->hosts; i++) {
        running += world_is_running(g->world, i);
    }
    uint64_t starts = referee->starts,
             moves = shard_referee_load(referee, world_now_ns(g->world), host);
    // The release, the taking and its acknowledgement, each after a timer that may be late.
    int64_t pause_ns = 3 * (g->fleet->config.world.latency.max_ns + g->gap_ns / 256);
    referee->longest_pause_ns = 0;
    referee->faulty_host = g->hosts;
    if (!world_is_running(g->world, host)) {
        shard_fleet_start(g->fleet, host, 0);
        moves = g->fleet->config.count / (uint32_t)(running + 1);
    } else if (running > 1 && chance(g, 0.3)) {
        shard_fleet_leave(g->fleet, host);
    } else if (running > 1 && chance(g, 0.3)) {
        // The pause counts from the end of the host's lease. The others may have read a renewal
        // whose acknowledgement has not reached the host.
        const struct shards *state = world_engine(g->world, host)->shards;
        pause_ns += g->gap_ns * 9 / 8 + g->gap_ns / 20 + (state->sent_ns - state->counted_ns);
        world_kill(g->world, host);
    } else {
        referee->faulty_host = host;
        moves = disturb(g, host) ? UINT64_MAX : 0;
    }
    pass(g, 9 * g->gap_ns);
    shard_fleet_check_balance(g->fleet);
    if (moves != UINT64_MAX && referee->starts - starts != moves) {
        shard_referee_report(referee, world_now_ns(g->world), SHARD_EXTRA_MOVE,
                             "%" PRIu64 " starts instead of %" PRIu64, referee->starts - starts,
                             moves);
    }
    if (moves != UINT64_MAX && referee->longest_pause_ns > pause_ns) {
        shard_referee_report(referee, world_now_ns(g->world), SHARD_SLOW, "a pause of %.3f s",
                             (double)referee->longest_pause_ns / 1e9);
    }
}

// --- Routine work, with the runner's decisions ---------------------------------------------------

static void run_command(struct game *g, int host, uint32_t shard)
{
    const struct engine *engine = world_engine(g->world, host);
    struct shard_job *job = &g->jobs[host][shard];
    int64_t now_ns = world_local_ns(g->world, host);
    if (!shard_set_has(shards_working(engine), shard)) {
        shard_job_revoke(job);
    } else if (job->role.epoch != shards_epoch(engine, shard)) {
        shard_job_grant(job, shards_epoch(engine, shard), shards_until_ns(engine), g->gap_ns);
    }
    shard_job_renew(job, now_ns, shards_until_ns(engine), g->gap_ns);
    bool is_stopped = shard_job_next(job, true, now_ns).kind == DIRECTIVE_STOP;
    if (job->control.is_running && (is_stopped || shard == g->failing)) {
        shard_job_ended(job, is_stopped, now_ns);
    }
    if (job->control.is_running && now_ns >= deadline_term_ns(&job->control.deadline)) {
        shard_referee_report(&g->fleet->referee, world_now_ns(g->world), SHARD_PAUSED,
                             "the runner of host %d terminates shard %u", host, shard);
    }
}

static void run_commands(struct game *g, int64_t span_ns)
{
    for (; span_ns > 0; span_ns -= g->gap_ns / 8) {
        pass(g, MIN(span_ns, g->gap_ns / 8));
        for (int host = 0; host < g->hosts; host++) {
            struct shard_tally tally = {0};
            if (!world_is_running(g->world, host)) {
                memset(g->jobs[host], 0, sizeof g->jobs[host]);
                continue;
            }
            for (uint32_t shard = 0; shard < g->fleet->config.count; shard++) {
                run_command(g, host, shard);
                shard_tally_add(&tally, &g->jobs[host][shard]);
            }
            if (shard_tally_blames_host(&tally)) {
                shard_referee_report(&g->fleet->referee, world_now_ns(g->world), SHARD_EXTRA_MOVE,
                                     "the runner of host %d exits for one failing shard", host);
            }
        }
    }
}

// One shard fails everywhere. The broker stalls for 2 s, and then all hosts restart in turn, half
// of them right after the one before.
static void play_routine(struct game *g)
{
    struct shard_referee *referee = &g->fleet->referee;
    g->failing = (uint32_t)prng_below(&g->prng, g->fleet->config.count);
    run_commands(g, 7 * g->gap_ns + up_to_gaps(g, 1));
    referee->faulty_host = g->hosts;
    referee->longest_pause_ns = 0;
    for (int host = 0; host < g->hosts; host++) {
        g->fleet->hosts[host].stall_end_ns = world_now_ns(g->world) + 2 * NS_PER_S;
    }
    run_commands(g, 2 * NS_PER_S - 1);
    run_commands(g, 3 * g->gap_ns);
    for (int host = 0; host < g->hosts; host++) {
        shard_fleet_leave(g->fleet, host);
        for (int i = 0; i < 100 && (i == 0 || world_is_running(g->world, host)); i++) {
            run_commands(g, g->gap_ns / 8);
        }
        run_commands(g, chance(g, 0.7) ? 0 : up_to_gaps(g, 4));
        shard_fleet_start(g->fleet, host, 0);
        run_commands(g, g->gap_ns / 16 + (chance(g, 0.5) ? 0 : up_to_gaps(g, 4)));
    }
    run_commands(g, 7 * g->gap_ns);
    shard_fleet_check_balance(g->fleet);
    if (referee->longest_pause_ns > NS_PER_S / 2) {
        shard_referee_report(referee, world_now_ns(g->world), SHARD_SLOW, "a pause of %.3f s",
                             (double)referee->longest_pause_ns / 1e9);
    }
}

// --- Worlds --------------------------------------------------------------------------------------

static struct shard_fleet_config draw_config(struct game *g, FILE *trace)
{
    const struct kind *kind = g->kind;
    struct shard_fleet_config config = {.world = {.seed = prng_bits(&g->prng),
                                                  .params = params_default,
                                                  .latency = {.max_ns = 5 * NS_PER_MS},
                                                  .keepalive_ns = kind->has_acks ? 5 * NS_PER_S : 0,
                                                  .links = kind->links,
                                                  .has_roster = kind->is_calm},
                                        .hosts = g->hosts,
                                        .trace = trace};
    config.count = chance(g, 0.01)  ? SHARDS_MAX
                   : chance(g, 0.2) ? 64
                                    : 1 + (uint32_t)prng_below(&g->prng, 13);
    config.world.skew_ppm = chance(g, 0.7) ? 5000 : 0;
    config.world.acknowledging_links = chance(g, 0.7) ? 3 : 1;
    config.world.loss = kind->is_lossy && chance(g, 0.5) ? 0.2 : 0;
    config.stop_max_ns = chance(g, 0.5) ? 0 : (kind->is_calm ? 1 : 3) * g->gap_ns / 2;
    if (kind->has_commands) {
        config.hosts = g->hosts = 2 + g->hosts % 3;
        config.count = 2 + config.count % (COMMANDS_MAX - 1);
        config.stop_max_ns /= 4;
    } else if (kind->is_calm) {
        config.clocks_off_ns = 100000 * NS_PER_S;
    } else {
        config.has_extremes = chance(g, 0.6);
        config.world.latency.max_ns = chance(g, 0.8) ? g->gap_ns / 100 * 98 : g->gap_ns / 100;
        config.world.late_ns = chance(g, 0.2) ? g->gap_ns / 10 : 0;
        config.world.duplicates = chance(g, 0.2) ? 0.1 : 0;
    }
    if (config.stop_max_ns == 0 && !kind->has_commands && chance(g, 0.5)) {
        // Where pauses are judged, the step must also fit into the lease after change_gap().
        config.step_ns = kind->is_calm ? up_to_gaps(g, 1) / 2 : up_to_gaps(g, 2);
    }
    return config;
}

// The caller frees the fleet.
static struct shard_fleet *play(const struct kind *kind, uint64_t seed, FILE *trace)
{
    struct game g = {.kind = kind,
                     .prng = {seed * KINDS + (uint64_t)(kind - kinds)},
                     .gap_ns = params_default.gap_ns};
    g.hosts = 2 + (int)prng_below(&g.prng, HOSTS_MAX - 1);
    const struct shard_fleet_config config = draw_config(&g, trace);
    g.fleet = shard_fleet_new(&config);
    g.world = g.fleet->world;
    g.fleet->referee.is_lossy = kind->is_lossy;
    for (int i = 0; i < g.hosts; i++) {
        shard_fleet_start(g.fleet, i, 0);
        pass(&g, up_to_gaps(&g, 1) / 2);
    }
    if (kind->has_commands) {
        play_routine(&g);
    } else if (kind->is_calm) {
        pass(&g, 10 * g.gap_ns);
        for (int i = 0; i < 6; i++) {
            play_one_fault(&g);
        }
    } else {
        play_rough(&g);
    }
    return g.fleet;
}

// Prints the violations, or only the one that is named `wanted`. Returns whether there was any.
static bool judge(const struct kind *kind, uint64_t seed, FILE *trace, const char *wanted,
                  uint64_t *starts)
{
    struct shard_fleet *fleet = play(kind, seed, trace);
    bool has_any = false;
    for (int i = 0; i < SHARD_VIOLATIONS; i++) {
        const char *text = fleet->referee.first[i];
        if (text[0] != '\0' &&
            (wanted == NULL ||
             strcmp(wanted, shard_violation_name((enum shard_violation)i)) == 0)) {
            printf("%s%s %" PRIu64 ": %s\n", wanted == NULL ? "    shard_swarm -t " : "",
                   kind->name, seed, text);
            has_any = true;
        }
    }
    *starts += fleet->referee.starts;
    shard_fleet_free(fleet);
    return has_any;
}

static bool run_kind(const struct kind *kind, uint64_t first, uint64_t runs)
{
    uint64_t broken = 0, starts = 0;
    for (uint64_t seed = first; seed < first + runs; seed++) {
        broken += judge(kind, seed, NULL, NULL, &starts);
    }
    printf("%s %" PRIu64 " %s worlds with shards from %" PRIu64 " on: %" PRIu64 " starts, %" PRIu64
           " worlds with a violation\n",
           broken == 0 ? "ok" : "not ok", runs, kind->name, first, starts, broken);
    return broken == 0;
}

static const struct kind *find_kind(const char *name)
{
    for (const struct kind *kind = kinds; kind < kinds + KINDS; kind++) {
        if (strcmp(kind->name, name) == 0) {
            return kind;
        }
    }
    fprintf(stderr, "shard_swarm: no such kind: %s\n", name);
    exit(2);
}

int main(int argc, char **argv)
{
    struct campaign campaign;
    uint64_t starts = 0;
    if (argc == 4 && strcmp(argv[1], "-t") == 0) {
        return judge(find_kind(argv[2]), campaign_number(argv[3]), stdout, NULL, &starts);
    }
    if (argc == 5 && strcmp(argv[1], "-i") == 0) {
        uint64_t seed = 1, runs = campaign_number(argv[4]);
        while (seed <= runs && !judge(find_kind(argv[3]), seed, NULL, argv[2], &starts)) {
            seed++;
        }
        return seed > runs;
    }
    if (campaign_read(&campaign, argc, argv) != argc || campaign.table) {
        fputs("usage: shard_swarm [--runs WORLDS] [--first SEED] [--only KIND]\n"
              "       shard_swarm -t KIND SEED | -i VIOLATION KIND WORLDS\n",
              stderr);
        return 2;
    }
    const struct kind *only = campaign.only != NULL ? find_kind(campaign.only) : NULL;
    bool ok = true;
    for (const struct kind *kind = kinds; kind < kinds + KINDS; kind++) {
        if (only == NULL || only == kind) {
            ok &= run_kind(kind, campaign.first > 0 ? campaign.first : 1,
                           campaign.runs > 0 ? campaign.runs : WORLDS);
        }
    }
    return ok ? EXIT_SUCCESS : EXIT_FAILURE;
}
