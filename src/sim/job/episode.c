// SPDX-License-Identifier: MIT
#include "episode.h"

#include "lease_election.h"

#include <sys/param.h>

#define KEEPALIVE_NS (5 * NS_PER_S) // the default of actord

struct episode {
    const struct episode_plan *plan;
    struct prng prng;
    struct fleet *fleet;
    int first;           // the job's host before the faults
    int64_t repaired_ns; // when the last fault ends
};

static bool is_prompt(const struct episode_plan *plan)
{
    return plan->has_presence && plan->takeover == TAKEOVER_AT_ONCE;
}

struct job_rules episode_rules(const struct episode_plan *plan, int64_t grace_ns)
{
    const struct params *params = &plan->params;
    int64_t gap_ns = params->gap_ns, lease_ns = params_lease_ns(params, 1);
    struct job_rules rules = {.hosts = plan->hosts,
                              .gap_ns = gap_ns,
                              .grace_ns = grace_ns >= 0 ? grace_ns : gap_ns,
                              .confirm_ns = (plan->is_declared ? 2 : 1) * MAX(gap_ns, NS_PER_S),
                              .is_strict = plan->strict != NULL,
                              .has_preemption = plan->has_preemption};
    if (rules.is_strict) {
        rules.killed_ns = rules.silent_ns = rules.orderly_ns = 3 * plan->election_ns;
        rules.lease_ns = plan->election_ns * 9 / 10;
        return rules;
    }
    rules.lease_ns = lease_ns;
    rules.orderly_ns = failover_bound_killed_ns(params, gap_ns / 4);
    rules.silent_ns = failover_bound_silent_ns(params, lease_ns, gap_ns / 4);
    rules.killed_ns = is_prompt(plan) ? rules.orderly_ns : rules.silent_ns;
    rules.tolerated_ns = gap_ns * 4 / 3;
    rules.may_split = !plan->has_acks;
    return rules;
}

struct world_config episode_world(const struct episode_plan *plan, struct prng *prng)
{
    int64_t keepalive_ns = MAX(KEEPALIVE_NS, 3 * plan->params.gap_ns);
    struct latency latency = plan->latency;
    if (plan->has_acks || plan->has_presence) {
        latency.min_ns = latency.max_ns = prng_between(prng, latency.min_ns, latency.max_ns);
    }
    return (struct world_config){.seed = prng_bits(prng),
                                 .params = plan->params,
                                 .latency = latency,
                                 .skew_ppm = 100,
                                 .lease_ns = plan->has_acks ? keepalive_ns : 0,
                                 .hints = {.given = plan->has_presence,
                                           .latency = latency,
                                           .silence_ns = keepalive_ns * 3 / 2},
                                 .takeover = plan->takeover,
                                 .has_roster = true};
}

// --- Random choices ------------------------------------------------------------------------------

static int draw_below(struct episode *e, int count)
{
    return (int)prng_below(&e->prng, (uint64_t)count);
}

// Returns a time between two numbers of tenths of a gap.
static int64_t draw_ns(struct episode *e, int64_t least, int64_t most)
{
    int64_t tenth_ns = e->plan->params.gap_ns / 10;
    return prng_between(&e->prng, least * tenth_ns, most * tenth_ns);
}

static enum fault draw_fault(struct episode *e)
{
    static const int weights[FAULTS] = {
        [FAULT_POWER] = 6, [FAULT_PAUSE] = 2,       [FAULT_KILL_AGENT] = 4,  [FAULT_STOP_AGENT] = 4,
        [FAULT_STALL] = 3, [FAULT_KILL_RUNNER] = 2, [FAULT_STOP_RUNNER] = 2, [FAULT_SUSPEND] = 1,
        [FAULT_CRASH] = 4, [FAULT_DISABLE] = 2,     [FAULT_UNHEALTHY] = 3,   [FAULT_HAND_OVER] = 3,
        [FAULT_CUT] = 2,   [FAULT_LINK_DOWN] = 2,
    };
    int total = 0, fault = 0;
    for (int i = 0; i < FAULTS; i++) {
        total += weights[i];
    }
    for (int lot = draw_below(e, total); lot >= weights[fault]; fault++) {
        lot -= weights[fault];
    }
    return (enum fault)fault;
}

static int draw_host(struct episode *e)
{
    int current = fleet_job_host(e->fleet), lot = draw_below(e, 5);
    return lot < 2 && current != NO_HOST ? current
           : lot < 3                     ? e->first
                                         : draw_below(e, e->plan->hosts);
}

static int64_t draw_span_ns(struct episode *e)
{
    int lot = draw_below(e, 4);
    return lot == 0 ? draw_ns(e, 1, 20) : lot < 3 ? draw_ns(e, 20, 60) : draw_ns(e, 60, 140);
}

// --- Faults --------------------------------------------------------------------------------------

static void pass(struct episode *e, int64_t span_ns)
{
    fleet_run(e->fleet, fleet_now_ns(e->fleet) + span_ns);
}

// A suspended runner does not learn that its agent's connection has closed, while presence
// notifications let a successor start early. doc/failures.md lists that among the limits.
static bool is_beyond_limits(const struct episode *e, enum fault fault, int host)
{
    bool closes = fault == FAULT_CUT || fault == FAULT_LINK_DOWN;
    bool is_closing = fleet_has_fault(e->fleet, FAULT_CUT, host) ||
                      fleet_has_fault(e->fleet, FAULT_LINK_DOWN, host);
    return is_prompt(e->plan) &&
           (fault == FAULT_SUSPEND ? is_closing
                                   : closes && fleet_has_fault(e->fleet, FAULT_SUSPEND, host));
}

static void inject(struct episode *e, enum fault fault, int host, int64_t span_ns)
{
    if (fault == FAULT_HAND_OVER) {
        int successor = draw_below(e, e->plan->hosts);
        fleet_hand_over(e->fleet, host, successor != host ? successor : NO_HOST);
    } else if (!is_beyond_limits(e, fault, host)) {
        fleet_inject(e->fleet, fault, host, span_ns);
        e->repaired_ns = MAX(e->repaired_ns, fleet_now_ns(e->fleet) + span_ns);
    }
}

// A power failure, a broker's restart or the like, on all hosts at once.
static void inject_everywhere(struct episode *e)
{
    static const enum fault faults[] = {FAULT_POWER, FAULT_KILL_AGENT, FAULT_STOP_AGENT,
                                        FAULT_LINK_DOWN};
    enum fault fault = faults[draw_below(e, sizeof faults / sizeof *faults)];
    int64_t span_ns = draw_span_ns(e);
    for (int host = 0; host < e->plan->hosts; host++) {
        inject(e, fault, host, span_ns + draw_ns(e, 0, 20));
    }
}

static void restart_in_turn(struct episode *e)
{
    for (int i = 1; i <= e->plan->hosts; i++) {
        inject(e, FAULT_STOP_AGENT, (e->first + i) % e->plan->hosts, 0);
        pass(e, draw_ns(e, 2, 40));
    }
}

static void inject_faults(struct episode *e)
{
    static const enum fault absences[] = {FAULT_POWER,       FAULT_POWER,   FAULT_KILL_AGENT,
                                          FAULT_STOP_RUNNER, FAULT_DISABLE, FAULT_PAUSE};
    static const int counts[] = {1, 1, 2, 2, 2, 3};
    static const int64_t delays[][2] = {{0, 10}, {0, 30}, {20, 120}};
    int count = counts[draw_below(e, sizeof counts / sizeof *counts)];
    if (count > 1 && draw_below(e, 4) == 0) {
        enum fault fault = absences[draw_below(e, sizeof absences / sizeof *absences)];
        inject(e, fault, draw_below(e, e->plan->hosts), 40 * e->plan->params.gap_ns);
        pass(e, draw_ns(e, 20, 200));
        count--;
        if (draw_below(e, 3) == 0) { // a short stall shows whether the leader relies on that host
            int host = draw_host(e);
            inject(e, FAULT_STALL, host, draw_ns(e, 5, 13));
            pass(e, draw_ns(e, 20, 40));
            count--;
        }
    }
    for (; count > 0; count--) {
        int lot = draw_below(e, 20);
        if (lot == 0) {
            inject_everywhere(e);
        } else if (lot == 1) {
            restart_in_turn(e);
        } else {
            enum fault fault = draw_fault(e);
            int host = draw_host(e);
            inject(e, fault, host, draw_span_ns(e));
        }
        const int64_t *delay = delays[draw_below(e, sizeof delays / sizeof *delays)];
        pass(e, draw_ns(e, delay[0], delay[1]));
    }
}

// --- An episode ----------------------------------------------------------------------------------

static struct fleet_config draw_fleet(struct episode *e)
{
    const struct episode_plan *plan = e->plan;
    int64_t gap_ns = plan->params.gap_ns;
    const int64_t stops_ns[] = {0, 0, gap_ns * 3 / 10, 3 * gap_ns, 1000 * gap_ns};
    struct fleet_config config = {.hosts = plan->hosts,
                                  .gap_ns = gap_ns,
                                  .cycle_ns = plan->params.cycle_ns,
                                  .election_ns = plan->strict != NULL ? plan->election_ns : 0,
                                  .prefer = {plan->has_preemption ? 50 : 0},
                                  .is_declared = plan->is_declared,
                                  .watch = job_referee_observe,
                                  .trace = plan->trace};
    config.grace_ns = draw_below(e, 2) == 0 ? -1 : 4 * gap_ns;
    config.stop_ns = stops_ns[draw_below(e, sizeof stops_ns / sizeof *stops_ns)];
    // RestartSec of the project's units, or systemd's default.
    config.restart_ns = draw_below(e, 3) > 0 ? NS_PER_S : NS_PER_S / 10;
    return config;
}

static struct job_election *new_election(struct episode *e, const struct fleet_config *fleet)
{
    const struct episode_plan *plan = e->plan;
    const struct preference preferences[JOB_HOSTS_MAX] = {
        {.prefer = (uint8_t)fleet->prefer[0], .preempt = plan->has_preemption}};
    if (plan->strict != NULL) {
        return plan->strict;
    }
    const struct world_config world = episode_world(plan, &e->prng);
    return lease_election_new(&world, preferences, plan->hosts, plan->trace);
}

struct job_verdict episode_run(const struct episode_plan *plan, uint64_t seed)
{
    struct episode e = {.plan = plan, .prng = {seed}};
    struct fleet_config config = draw_fleet(&e);
    const struct job_rules rules = episode_rules(plan, config.grace_ns);
    struct job_referee *referee = job_referee_new(&rules);
    int64_t cold_ns = rules.silent_ns + MAX(rules.silent_ns, 5 * NS_PER_S);
    config.watch_context = referee;
    e.fleet = fleet_new(&config, new_election(&e, &config));
    for (int host = 0; host < plan->hosts; host++) {
        fleet_inject(e.fleet, FAULT_POWER, host, draw_ns(&e, 0, 10));
    }
    pass(&e, cold_ns + draw_ns(&e, 60, 160));
    e.first = MAX(fleet_job_host(e.fleet), 0);
    inject_faults(&e);
    // A member that has returned can disturb the job for some turns.
    fleet_run(e.fleet, MAX(e.repaired_ns, fleet_now_ns(e.fleet)) + rules.grace_ns + cold_ns +
                           (rules.is_strict ? NS_PER_S : 2 * plan->params.cycle_ns));
    const struct job_verdict verdict = *job_referee_verdict(referee, fleet_now_ns(e.fleet));
    fleet_free(e.fleet);
    job_referee_free(referee);
    return verdict;
}
