// SPDX-License-Identifier: MIT
#include "episode.h"

#include "base/util/lease_times.h"
#include "lease_election.h"
#include "order_referee.h"

#include <sys/param.h>

#define FOR_EVER_NS (100000 * NS_PER_S)
#define CALM_NS (500 * NS_PER_S)  // shows a job that is stopped every minute
#define NOTICE_NS (90 * NS_PER_S) // the verdict has noticed any defect by then
#define MOVE_NS (40 * NS_PER_S)   // for a move and a return, or to notice a standby's defect
#define RESOURCES_NS \
    (400 * NS_PER_MS) // to find a declared service dead, and to stop and start its other resources
#define KEEPALIVE_NS (5 * NS_PER_S) // the default of actord

struct episode {
    const struct episode_plan *plan;
    struct prng prng;
    struct fleet *fleet;
    int first;           // the job's host before the faults
    int64_t repaired_ns; // when the last fault ends
    bool has_shown_defect[JOB_HOSTS_MAX],
        has_failed_start[JOB_HOSTS_MAX]; // in fact; as its agent knows
    bool has_crashed[JOB_HOSTS_MAX], has_lost_runner[JOB_HOSTS_MAX];
    bool has_started[JOB_HOSTS_MAX];
    bool is_lost[JOB_HOSTS_MAX][JOB_HOSTS_MAX]; // the messages from one host to another
};

struct job_rules episode_rules(const struct episode_plan *plan, int64_t grace_ns)
{
    const struct params *params = &plan->params;
    int64_t gap_ns = params->gap_ns, lease_ns = params_lease_ns(params, 1);
    struct job_rules rules = {.hosts = plan->hosts,
                              .gap_ns = gap_ns,
                              .cycle_ns = params->cycle_ns,
                              .trace = plan->trace,
                              .grace_ns = grace_ns >= 0 ? grace_ns : lease_planned_grace_ns(gap_ns),
                              .confirm_ns = (plan->is_declared ? 2 : 1) * MAX(gap_ns, NS_PER_S),
                              .is_strict = plan->strict != NULL,
                              .has_preemption = plan->has_preemption};
    if (rules.is_strict) {
        rules.silent_ns = rules.orderly_ns = 3 * plan->election_ns;
        rules.lease_ns = plan->election_ns * 9 / 10;
        return rules;
    }
    rules.lease_ns = lease_ns;
    rules.orderly_ns = failover_bound_killed_ns(params, gap_ns / 4);
    rules.silent_ns = failover_bound_silent_ns(params, lease_ns, gap_ns / 4);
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
                                 .keepalive_ns = plan->has_acks ? keepalive_ns : 0,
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
        [FAULT_POWER] = 6,       [FAULT_PAUSE] = 2,     [FAULT_KILL_AGENT] = 4,
        [FAULT_STOP_AGENT] = 4,  [FAULT_STALL] = 3,     [FAULT_KILL_RUNNER] = 2,
        [FAULT_STOP_RUNNER] = 2, [FAULT_SUSPEND] = 1,   [FAULT_CRASH] = 4,
        [FAULT_DISABLE] = 2,     [FAULT_UNHEALTHY] = 3, [FAULT_HAND_OVER] = 3,
        [FAULT_CUT] = 2,         [FAULT_LINK_DOWN] = 2, [FAULT_FREEZE] = 2,
        [FAULT_OPTIONAL] = 2,    [FAULT_UNREADY] = 2,
    };
    if (e->plan->has_reloads && draw_below(e, 2) == 0) {
        return FAULT_RELOAD;
    }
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

// A declared service that is frozen keeps the role on purpose.
static bool is_beyond_limits(const struct episode *e, enum fault fault)
{
    return fault == FAULT_FREEZE && e->plan->is_declared;
}

static int draw_part(struct episode *e, enum fault fault)
{
    bool is_of_runner = fault == FAULT_KILL_RUNNER || fault == FAULT_STOP_RUNNER ||
                        fault == FAULT_SUSPEND || fault == FAULT_CRASH || fault == FAULT_FREEZE;
    return is_of_runner && e->plan->has_companion ? draw_below(e, PARTS_MAX) : PART_JOB;
}

static void inject(struct episode *e, enum fault fault, int host, int64_t span_ns)
{
    if (fault == FAULT_HAND_OVER) {
        int successor = draw_below(e, e->plan->hosts);
        fleet_hand_over(e->fleet, host, successor != host ? successor : NO_HOST);
    } else if (!is_beyond_limits(e, fault)) {
        fleet_inject_part(e->fleet, fault, host, draw_part(e, fault), span_ns);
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
    enum fault fault = e->plan->has_reloads ? FAULT_RELOAD : FAULT_STOP_AGENT;
    for (int i = 1; i <= e->plan->hosts; i++) {
        inject(e, fault, (e->first + i) % e->plan->hosts, 0);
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

// The job does not run on one host, and the others have a reason to move it there.
static void break_host(struct episode *e)
{
    int broken = draw_below(e, e->plan->hosts);
    fleet_inject(e->fleet, FAULT_BROKEN, broken, FOR_EVER_NS);
    for (int host = 0; host < e->plan->hosts; host++) {
        if (host != broken && draw_below(e, 4) > 0) {
            fleet_inject(e->fleet, FAULT_OPTIONAL, host, FOR_EVER_NS);
        }
    }
    e->repaired_ns = MAX(e->repaired_ns, fleet_now_ns(e->fleet)) + CALM_NS;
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
                                  .has_companion = plan->has_companion,
                                  .crash_ns = draw_ns(e, 0, 30),
                                  .watch = job_referee_observe,
                                  .trace = plan->trace};
    config.grace_ns = draw_below(e, 2) == 0 ? -1 : 4 * gap_ns;
    config.stop_ns = stops_ns[draw_below(e, sizeof stops_ns / sizeof *stops_ns)];
    // RestartSec of the project's units, or systemd's default.
    config.restart_ns = draw_below(e, 3) > 0 ? NS_PER_S : NS_PER_S / 10;
    return config;
}

static int64_t choose_latency(void *context, int from, int to)
{
    struct episode *e = context;
    if (from >= 0 && to >= 0 && e->is_lost[from][to]) {
        return -1;
    }
    return prng_between(&e->prng, e->plan->latency.min_ns, e->plan->latency.max_ns);
}

static struct job_election *new_election(struct episode *e, const struct fleet_config *fleet)
{
    const struct episode_plan *plan = e->plan;
    const struct preference preferences[JOB_HOSTS_MAX] = {
        {.prefer = (uint8_t)fleet->prefer[0], .preempt = plan->has_preemption}};
    if (plan->strict != NULL) {
        return plan->strict;
    }
    struct world_config world = episode_world(plan, &e->prng);
    if (!plan->has_acks && fleet->has_verdicts) {
        world.choose_latency = choose_latency;
        world.choose_context = e;
    }
    return lease_election_new(&world, preferences, plan->hosts, plan->trace);
}

static int64_t cold_start_ns(const struct job_rules *rules)
{
    return rules->silent_ns + MAX(rules->silent_ns, 5 * NS_PER_S);
}

static void boot(struct episode *e, const struct fleet_config *config,
                 const struct job_rules *rules)
{
    e->fleet = fleet_new(config, new_election(e, config));
    for (int host = 0; host < e->plan->hosts; host++) {
        fleet_inject(e->fleet, FAULT_POWER, host, draw_ns(e, 0, 10));
    }
    pass(e, cold_start_ns(rules) + draw_ns(e, 60, 160));
    e->first = MAX(fleet_job_host(e->fleet), 0);
}

struct job_verdict episode_run(const struct episode_plan *plan, uint64_t seed)
{
    struct episode e = {.plan = plan, .prng = {seed}};
    struct fleet_config config = draw_fleet(&e);
    const struct job_rules rules = episode_rules(plan, config.grace_ns);
    struct job_referee *referee = job_referee_new(&rules);
    config.watch_context = referee;
    boot(&e, &config, &rules);
    if (draw_below(&e, 16) == 0) {
        break_host(&e);
    }
    inject_faults(&e);
    // A member that has returned can disturb the job for some turns.
    fleet_run(e.fleet, MAX(e.repaired_ns, fleet_now_ns(e.fleet)) + rules.grace_ns +
                           cold_start_ns(&rules) +
                           (rules.is_strict ? NS_PER_S : 2 * plan->params.cycle_ns));
    const struct job_verdict verdict = *job_referee_verdict(referee, fleet_now_ns(e.fleet));
    fleet_free(e.fleet);
    job_referee_free(referee);
    return verdict;
}

// --- Orders --------------------------------------------------------------------------------------

static void give_orders(struct episode *e, bool may_force)
{
    static const enum verb verbs[] = {VERB_STOP,  VERB_STOP,   VERB_STOP, VERB_START, VERB_START,
                                      VERB_PAUSE, VERB_RESUME, VERB_MOVE, VERB_DRILL};
    do {
        enum verb verb = verbs[draw_below(e, sizeof verbs / sizeof *verbs)];
        bool is_forced = may_force && draw_below(e, 4) == 0;
        fleet_order(e->fleet, draw_below(e, e->plan->hosts), verb, is_forced);
    } while (draw_below(e, 3) == 0);
    pass(e, draw_ns(e, 0, draw_below(e, 2) == 0 ? 10 : 100));
}

struct job_verdict episode_operate(const struct episode_plan *plan, uint64_t seed)
{
    enum { ROUNDS = 4, REPAIR_CYCLES = 12 };
    struct episode e = {.plan = plan, .prng = {seed}};
    struct fleet_config config = draw_fleet(&e);
    const struct job_rules rules = episode_rules(plan, config.grace_ns);
    config.prng = &e.prng;
    config.order_loss = 10 * draw_below(&e, 3);
    config.waits_for_all = rules.is_strict && draw_below(&e, 2) == 0;
    struct order_referee referee = {
        .job = job_referee_new(&rules), .config = &config, .fleet = &e.fleet};
    config.watch = order_referee_observe;
    config.watch_context = &referee;
    boot(&e, &config, &rules);
    for (int round = 0; round < ROUNDS; round++) {
        give_orders(&e, !config.waits_for_all);
        inject_faults(&e);
        pass(&e, draw_ns(&e, 0, 150));
    }
    fleet_run(e.fleet, MAX(e.repaired_ns, fleet_now_ns(e.fleet)) + 20 * NS_PER_S +
                           REPAIR_CYCLES * plan->params.cycle_ns);
    const struct job_verdict verdict = order_referee_verdict(&referee);
    fleet_free(e.fleet);
    job_referee_free(referee.job);
    return verdict;
}

// --- A prediction --------------------------------------------------------------------------------

static void note_run(void *context, const struct job_event *event)
{
    struct episode *e = context;
    e->has_crashed[event->host] |= event->type == JOB_FAILURE_KNOWN;
    e->has_shown_defect[event->host] |= event->type == JOB_CRASHED;
    e->has_failed_start[event->host] |=
        event->type == JOB_FAILURE_KNOWN && e->has_shown_defect[event->host];
    e->has_started[event->host] |= event->type == JOB_STARTED;
}

// The host cannot receive, cannot send, or cannot reach one other host.
static void break_path(struct episode *e, int host)
{
    int kind = draw_below(e, 3),
        peer = (host + 1 + draw_below(e, e->plan->hosts - 1)) % e->plan->hosts;
    for (int other = 0; other < e->plan->hosts; other++) {
        e->is_lost[other][host] |= other != host && kind == 0;
        e->is_lost[host][other] |= other != host && (kind == 1 || (kind == 2 && other == peer));
    }
    if (e->plan->trace != NULL) {
        fprintf(e->plan->trace, "%.6f %s # a path works one way: kind %d, peer %s\n",
                (double)fleet_now_ns(e->fleet) / 1e9, job_host_name(host), kind,
                job_host_name(peer));
    }
}

// A service that crashes or hangs on one host can be known only from `ready`, or from an attempt.
static void break_service(struct episode *e, enum fault fault, int host)
{
    int leader = fleet_job_host(e->fleet);
    fleet_inject(e->fleet, fault, host, FOR_EVER_NS);
    if (host == leader) {
        fleet_inject(e->fleet, FAULT_CRASH, host, 0);
        pass(e, 30 * NS_PER_S);
        leader = fleet_job_host(e->fleet);
    }
    if (e->plan->is_declared && draw_below(e, 2) == 0) {
        fleet_inject(e->fleet, FAULT_UNREADY, host, FOR_EVER_NS);
    } else if (leader != NO_HOST) {
        fleet_hand_over(e->fleet, leader, host);
    }
}

static void make_flaky(struct episode *e)
{
    for (int host = 0; host < e->plan->hosts; host++) {
        fleet_inject(e->fleet, FAULT_FLAKY, host, FOR_EVER_NS);
        fleet_inject(e->fleet, FAULT_CRASH, host, 0);
    }
}

// Prefers a host that has a failure to forget.
static void reboot(struct episode *e, int host)
{
    for (int other = 0; other < e->plan->hosts; other++) {
        host = e->has_failed_start[other] ? other : host;
    }
    // Interrupt no attempt to start, because only its end reveals these defects.
    if (fleet_has_fault(e->fleet, FAULT_HANG, host)) {
        return;
    }
    if (fleet_has_fault(e->fleet, FAULT_BROKEN, host) && !e->has_failed_start[host]) {
        return;
    }
    if (!fleet_has_fault(e->fleet, FAULT_POWER, host)) {
        fleet_inject(e->fleet, FAULT_POWER, host, draw_ns(e, 10, 300));
    }
}

static void plant_defect(struct episode *e)
{
    static const enum fault defects[] = {
        FAULT_BROKEN, FAULT_BROKEN, FAULT_STOP_RUNNER, FAULT_SUSPEND, FAULT_FREEZE, FAULT_DISABLE,
        FAULT_UNHEALTHY, FAULT_OPTIONAL, FAULT_POWER, FAULT_STALL, FAULT_CUT, FAULT_FLAKY,
        FAULT_BAD_FILE, FAULT_EXPIRED, FAULT_FULL_DISK,
        // These need a declared service.
        FAULT_DIFFERENT, FAULT_MISSING, FAULT_HANG};
    int count = (int)(sizeof defects / sizeof *defects) - (e->plan->is_declared ? 0 : 3);
    enum fault defect = defects[draw_below(e, count)];
    int host = draw_below(e, e->plan->hosts);
    if (defect == FAULT_BROKEN || defect == FAULT_HANG) {
        break_service(e, defect, host);
    } else if (defect == FAULT_FLAKY) {
        make_flaky(e);
    } else if (defect == FAULT_CUT && !e->plan->has_acks && e->plan->strict == NULL) {
        break_path(e, host);
    } else if (defect == FAULT_CUT && e->plan->has_acks) { // the keepalive ends the connection
        fleet_inject(e->fleet, FAULT_LINK_DOWN, host, FOR_EVER_NS);
    } else {
        fleet_inject_part(e->fleet, defect, host, draw_part(e, defect), FOR_EVER_NS);
        e->has_lost_runner[host] |= defect == FAULT_STOP_RUNNER || defect == FAULT_SUSPEND;
    }
}

// Returns the host that runs the whole service, as it should be, or NO_HOST.
static int find_service(const struct episode *e, int except)
{
    for (int host = 0; host < e->plan->hosts; host++) {
        if (host != except && fleet_runs_service(e->fleet, host) &&
            !fleet_has_fault(e->fleet, FAULT_BROKEN, host) &&
            !fleet_has_fault(e->fleet, FAULT_FLAKY, host) &&
            !fleet_has_fault(e->fleet, FAULT_DIFFERENT, host)) {
            return host;
        }
    }
    return NO_HOST;
}

// Whether all agents that respond say `ok`. They promise nothing about a service that crashes on a
// host that has neither tried it nor has a `ready`. One of several runners that every host has lost
// counts as removed on purpose.
static bool is_promised(const struct episode *e)
{
    int witnesses = 0;
    for (int host = 0; host < e->plan->hosts; host++) {
        if (fleet_has_fault(e->fleet, FAULT_POWER, host) ||
            fleet_has_fault(e->fleet, FAULT_STALL, host)) {
            continue;
        }
        bool is_unknowable = fleet_has_fault(e->fleet, FAULT_BROKEN, host) &&
                             !e->has_crashed[host] &&
                             !fleet_has_fault(e->fleet, FAULT_UNREADY, host);
        if (is_unknowable || !fleet_says_ok(e->fleet, host)) {
            return false;
        }
        witnesses += !e->has_lost_runner[host] || !e->plan->has_companion;
    }
    return witnesses > 0;
}

// Whether the leader says `ok`, although a standby that it counts would not survive a reboot whole.
static bool overlooks_defect(const struct episode *e)
{
    static const enum fault defects[] = {FAULT_BAD_FILE, FAULT_EXPIRED, FAULT_FULL_DISK};
    int leader = find_service(e, NO_HOST);
    if (leader == NO_HOST || !fleet_says_ok(e->fleet, leader)) {
        return false;
    }
    for (int host = 0; host < e->plan->hosts; host++) {
        for (size_t i = 0; i < sizeof defects / sizeof *defects; i++) {
            if (fleet_has_fault(e->fleet, defects[i], host) &&
                fleet_counts_standby(e->fleet, leader, host)) {
                return true;
            }
        }
    }
    return false;
}

// Applies a fault to the service's host, and describes a broken promise in `text`.
static bool keeps_promise(struct episode *e, const struct fleet_config *config,
                          const struct job_rules *rules, char *text, size_t size)
{
    static const enum fault faults[] = {
        FAULT_POWER,       FAULT_PAUSE,       FAULT_KILL_AGENT, FAULT_STOP_AGENT, FAULT_STALL,
        FAULT_KILL_RUNNER, FAULT_STOP_RUNNER, FAULT_SUSPEND,    FAULT_CRASH,      FAULT_DISABLE,
        FAULT_UNHEALTHY,   FAULT_CUT,         FAULT_LINK_DOWN,  FAULT_FREEZE};
    int count = (int)(sizeof faults / sizeof *faults) - config->is_declared;
    enum fault fault = faults[draw_below(e, count)];
    int host = find_service(e, NO_HOST);
    if (host == NO_HOST) {
        snprintf(text, size, "false-ok: the service does not run");
        return false;
    }
    int64_t bound_ns =
        job_bound_ns(rules, fault) + MIN(config->stop_ns, rules->grace_ns) + RESOURCES_NS;
    fleet_inject_part(e->fleet, fault, host, draw_part(e, fault), FOR_EVER_NS);
    pass(e, bound_ns);
    snprintf(text, size, "false-ok: no service %.3f s after the fault %s on %s",
             (double)bound_ns / 1e9, fault_name(fault), job_host_name(host));
    return find_service(e, host) != NO_HOST;
}

struct job_verdict episode_predict(const struct episode_plan *plan, uint64_t seed)
{
    struct episode e = {.plan = plan, .prng = {seed}};
    struct fleet_config config = draw_fleet(&e);
    const struct job_rules rules = episode_rules(plan, config.grace_ns);
    struct job_verdict verdict = {0};
    config.has_verdicts = true;
    config.watch = note_run;
    config.watch_context = &e;
    boot(&e, &config, &rules);
    int defects = draw_below(&e, 3);
    for (int i = 0; i < defects; i++) {
        plant_defect(&e);
        pass(&e, draw_ns(&e, 0, 200));
    }
    if (draw_below(&e, 2) == 0) {
        reboot(&e, draw_below(&e, plan->hosts));
    }
    pass(&e, NOTICE_NS + draw_ns(&e, 0, 200));
    verdict.was_ok = is_promised(&e);
    if (verdict.was_ok) {
        verdict.counts[JOB_FALSE_OK] =
            !keeps_promise(&e, &config, &rules, verdict.first[JOB_FALSE_OK], sizeof *verdict.first);
    } else if (overlooks_defect(&e)) {
        verdict.counts[JOB_FALSE_OK] = 1;
        snprintf(verdict.first[JOB_FALSE_OK], sizeof *verdict.first,
                 "false-ok: the leader overlooks a standby's defect");
    } else if (defects == 0) {
        verdict.counts[JOB_FALSE_ALARM] = 1;
        snprintf(verdict.first[JOB_FALSE_ALARM], sizeof *verdict.first,
                 "false-alarm: a verdict is not ok");
    }
    fleet_free(e.fleet);
    return verdict;
}

// --- A planned move ------------------------------------------------------------------------------

static void hinder(struct episode *e, int host)
{
    static const enum fault defects[] = {FAULT_BROKEN,      FAULT_BROKEN,  FAULT_STOP_RUNNER,
                                         FAULT_STOP_RUNNER, FAULT_SUSPEND, FAULT_DISABLE,
                                         FAULT_UNHEALTHY,   FAULT_NEVER,   FAULT_POWER,
                                         FAULT_UNREADY,     FAULT_MISSING};
    enum fault defect = defects[draw_below(e, sizeof defects / sizeof *defects)];
    if (defect == FAULT_BROKEN) {
        break_service(e, defect, host);
    } else {
        fleet_inject_part(e->fleet, defect, host, draw_part(e, defect), FOR_EVER_NS);
    }
}

static struct job_verdict judge_move(struct episode *e, int home)
{
    struct job_verdict verdict = {0};
    bool is_counted[JOB_HOSTS_MAX] = {0}, has_moved = false, has_strayed = false;
    int hosts = e->plan->hosts, issuer = draw_below(e, hosts);
    for (int host = 0; host < hosts; host++) {
        is_counted[host] = fleet_counts_standby(e->fleet, home, host);
        if (is_counted[host] && fleet_has_fault(e->fleet, FAULT_BROKEN, host)) {
            return (struct job_verdict){0}; // no agent can know of that defect
        }
        verdict.was_ok |= is_counted[host];
        e->has_started[host] = false;
    }
    enum verb verb = draw_below(e, 2) == 0 ? VERB_MOVE : VERB_DRILL;
    fleet_order(e->fleet, fleet_has_agent(e->fleet, issuer) ? issuer : home, verb, true);
    pass(e, MOVE_NS);
    for (int host = 0; host < hosts; host++) {
        has_moved |= e->has_started[host] && is_counted[host];
        has_strayed |= e->has_started[host] && !is_counted[host] && host != home;
    }
    verdict.counts[JOB_MISPLACED] = verdict.was_ok && (has_strayed || !has_moved);
    snprintf(verdict.first[JOB_MISPLACED], sizeof *verdict.first, "misplaced: the job %s",
             has_strayed ? "starts on a host that the verdict does not count" : "does not move");
    return verdict;
}

struct job_verdict episode_move(const struct episode_plan *plan, uint64_t seed)
{
    struct episode e = {.plan = plan, .prng = {seed}};
    struct fleet_config config = draw_fleet(&e);
    const struct job_rules rules = episode_rules(plan, config.grace_ns);
    config.prng = &e.prng;
    config.has_verdicts = true;
    config.watch = note_run;
    config.watch_context = &e;
    for (int host = 1; host < plan->hosts; host++) {
        config.prefer[host] = draw_below(&e, plan->hosts);
    }
    boot(&e, &config, &rules);
    for (int host = 0; host < plan->hosts; host++) {
        if (host != fleet_job_host(e.fleet) && draw_below(&e, 2) == 0) {
            hinder(&e, host);
            pass(&e, MOVE_NS);
        }
    }
    int home = find_service(&e, NO_HOST);
    const struct job_verdict verdict =
        home != NO_HOST ? judge_move(&e, home) : (struct job_verdict){0};
    fleet_free(e.fleet);
    return verdict;
}
