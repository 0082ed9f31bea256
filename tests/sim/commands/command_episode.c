// SPDX-License-Identifier: MIT
// An operator gives random commands between faults. In the end, all faults are repaired, and plain
// commands must bring the service back.
#include "command_episode.h"

#include "command_referee.h"
#include "sim/job/job_host.h"
#include "sim/job/lease_election.h"

#include <sys/param.h>

#define BOOT_NS (12 * NS_PER_S)      // until a group that has just met has a leader
#define PARTITION_NS (14 * NS_PER_S) // longer than any failover
#define COMMAND_NS (90 * NS_PER_S)   // every command has ended by then

enum { ROUNDS = 4 };

struct episode {
    struct prng prng;
    struct fleet *fleet;
    struct command_referee referee;
    int hosts;
    int64_t repaired_ns; // when the last fault ends
};

static int below(struct episode *e, int count)
{
    return (int)prng_below(&e->prng, (uint64_t)count);
}

static int64_t up_to(struct episode *e, int seconds)
{
    return prng_between(&e->prng, 1, seconds * NS_PER_S);
}

static void pass(struct episode *e, int64_t span_ns)
{
    int64_t end_ns = e->fleet->now_ns + span_ns;
    while (e->fleet->now_ns < end_ns) {
        fleet_run(e->fleet, MIN(end_ns, e->fleet->now_ns + COMMAND_SAMPLE_MS * NS_PER_MS));
        command_referee_sample(&e->referee);
    }
}

// --- Commands ------------------------------------------------------------------------------------

static const struct sim_orders *orders_of(const struct episode *e, int host)
{
    return &e->fleet->hosts[host].agent.orders;
}

static bool is_operating(const struct episode *e, int host)
{
    return fleet_has_agent(e->fleet, host) && operation_is_running(&orders_of(e, host)->operation);
}

static void await_commands(struct episode *e)
{
    int64_t end_ns = e->fleet->now_ns + COMMAND_NS;
    for (int host = 0; host < e->hosts; host++) {
        while (is_operating(e, host) && e->fleet->now_ns < end_ns) {
            pass(e, COMMAND_SAMPLE_MS * NS_PER_MS);
        }
        if (is_operating(e, host)) {
            order_referee_report(&e->referee.orders, JOB_LATE, host,
                                 "has a command that does not end");
        }
    }
}

static void give(struct episode *e, int host, enum verb verb, int node, bool is_forced)
{
    struct operation order = {.verb = verb, .is_forced = is_forced};
    orders_copy_name(order.node, job_host_name(node));
    fleet_command(e->fleet, host, order);
    e->referee.hosts[host].has_succeeded = e->referee.hosts[host].is_undoable = false;
}

static enum verb verb_to_run(const struct episode *e, int host)
{
    return orders_of(e, host)->state.mode.kind == MODE_PAUSED ? VERB_RESUME : VERB_START;
}

static void give_any(struct episode *e)
{
    static const enum verb verbs[] = {VERB_STOP,  VERB_STOP,    VERB_START,   VERB_PAUSE,
                                      VERB_PAUSE, VERB_RESUME,  VERB_MOVE,    VERB_MOVE,
                                      VERB_DRILL, VERB_RESTART, VERB_DISABLE, VERB_ENABLE};
    int host = below(e, e->hosts);
    enum verb verb = verbs[below(e, sizeof verbs / sizeof *verbs)];
    if (orders_of(e, host)->state.mode.kind != MODE_RUNNING && below(e, 2) == 0) {
        verb = verb_to_run(e, host);
    }
    bool has_node = verb_switches_host(verb) || (verb == VERB_MOVE && below(e, 2) == 0);
    int node = has_node ? below(e, e->hosts) : NO_HOST;
    give(e, host, verb, node, verb_needs_all_hosts(verb) && below(e, 3) == 0);
}

static void demand(struct episode *e, enum verb verb, int node)
{
    int host = below(e, e->hosts);
    give(e, host, verb, node, false);
    await_commands(e);
    if (!e->referee.hosts[host].has_succeeded) {
        order_referee_report(&e->referee.orders, JOB_REFUSED, host, "fails in a sound group");
    }
}

// Follows the advice of a failed order, while its cause may last.
static void undo(struct episode *e, int host)
{
    const struct sim_orders *own = orders_of(e, host);
    int64_t version = own->state.mode.version;
    if (!e->referee.hosts[host].is_undoable || !fleet_has_agent(e->fleet, host) ||
        own->operation.version != version || version == 0) {
        return;
    }
    const struct mode before = own->state.mode;
    give(e, host, verb_to_run(e, host), NO_HOST, false);
    await_commands(e);
    const struct mode after = orders_of(e, host)->state.mode;
    if (after.version == before.version && after.kind == before.kind) {
        order_referee_report(&e->referee.orders, JOB_REFUSED, host, "cannot undo a failed order");
    }
}

// --- Faults --------------------------------------------------------------------------------------

// The operator mounts the disk only where nothing else has it, and no start is in progress.
static void mount_if_unused(struct episode *e, bool needs_order)
{
    for (int i = 0; i < e->hosts; i++) {
        const struct host *host = &e->fleet->hosts[i];
        if (host->stray.is_mounted || fleet_runs_job(e->fleet, i) || is_operating(e, i)) {
            return;
        }
        bool is_held = host->stored_mode.kind != MODE_RUNNING &&
                       orders_of(e, i)->state.mode.kind != MODE_RUNNING;
        if (needs_order && !is_held) {
            return;
        }
    }
    int host = below(e, e->hosts);
    if (!fleet_has_fault(e->fleet, FAULT_POWER, host)) {
        fleet_mount_by_hand(e->fleet, host, up_to(e, 10));
    }
}

static void separate_all(struct episode *e, enum fault fault)
{
    for (int host = 0; host < e->hosts; host++) {
        fleet_inject(e->fleet, fault, host, PARTITION_NS);
    }
    pass(e, PARTITION_NS - NS_PER_S);
    bool is_total = true; // no agent can be killed on a host without power, which may boot early
    for (int host = 0; host < e->hosts; host++) {
        is_total &= fleet_has_fault(e->fleet, fault, host);
    }
    mount_if_unused(e, !is_total);
    pass(e, NS_PER_S);
}

static void disturb(struct episode *e)
{
    static const enum fault faults[] = {FAULT_POWER, FAULT_CUT, FAULT_CUT, FAULT_KILL_AGENT};
    int host = below(e, e->hosts), lot = below(e, 10);
    int64_t span_ns = up_to(e, below(e, 4) == 0 ? 30 : 10);
    if (lot < 4) {
        fleet_inject(e->fleet, faults[lot], host, span_ns);
    } else if (lot < 6) {
        fleet_protect_disk(e->fleet, host, span_ns);
    } else if (lot == 6) {
        separate_all(e, below(e, 2) == 0 ? FAULT_CUT : FAULT_KILL_AGENT);
        span_ns = 0;
    } else {
        for (int i = 0; i < e->hosts && lot > 7; i++) {
            fleet_inject(e->fleet, FAULT_POWER, i, prng_between(&e->prng, 1, span_ns));
        }
        if (lot < 9) {
            fleet_reinstall(e->fleet, host, span_ns);
        }
    }
    e->repaired_ns = MAX(e->repaired_ns, e->fleet->now_ns + span_ns);
}

// --- An episode ----------------------------------------------------------------------------------

static void play_round(struct episode *e)
{
    int lot = below(e, 3);
    if (lot == 0) {
        disturb(e);
        pass(e, up_to(e, 10));
    }
    do {
        give_any(e);
        pass(e, below(e, 2) == 0 ? 1 : up_to(e, 2));
    } while (below(e, 3) == 0);
    if (lot == 1) {
        disturb(e);
    }
    await_commands(e);
    undo(e, below(e, e->hosts));
    mount_if_unused(e, true);
}

static void recover(struct episode *e)
{
    pass(e, e->repaired_ns + BOOT_NS - e->fleet->now_ns);
    for (int host = 0; host < e->hosts; host++) {
        if (fleet_has_fault(e->fleet, FAULT_DISABLE, host)) {
            demand(e, VERB_ENABLE, host);
        }
    }
    enum verb verb = verb_to_run(e, 0);
    give(e, 0, verb, NO_HOST, false);
    await_commands(e);
    // The host may have learned only now that the mode needs the other command.
    if (verb_to_run(e, 0) != verb && orders_of(e, 0)->operation.progress == PROGRESS_WRONG_MODE) {
        demand(e, verb_to_run(e, 0), NO_HOST);
    } else if (!e->referee.hosts[0].has_succeeded) {
        order_referee_report(&e->referee.orders, JOB_REFUSED, 0, "fails in a sound group");
    }
}

struct job_verdict episode_command(const struct episode_plan *plan, uint64_t seed)
{
    struct episode e = {.prng = {seed}, .hosts = plan->hosts};
    int64_t gap_ns = plan->params.gap_ns;
    struct fleet_config config = {.hosts = plan->hosts,
                                  .gap_ns = gap_ns,
                                  .cycle_ns = plan->params.cycle_ns,
                                  .start_wait_ns = VOTING_HOLD_NS,
                                  .is_declared = true,
                                  .has_operator = true,
                                  .grace_ns = 4 * gap_ns,
                                  .restart_ns = NS_PER_S,
                                  .prng = &e.prng,
                                  .watch = command_referee_observe,
                                  .watch_context = &e.referee,
                                  .trace = plan->trace};
    config.stop_ns = below(&e, 2) == 0 ? 0 : up_to(&e, 4);
    config.order_loss = 10 * below(&e, 2);
    config.waits_for_all = below(&e, 2) == 0;
    struct job_rules rules = episode_rules(plan, config.grace_ns);
    rules.may_split = false;
    rules.trace = NULL;
    e.referee.orders = (struct order_referee){
        .job = job_referee_new(&rules), .config = &config, .fleet = &e.fleet};
    struct world_config world = episode_world(plan, &e.prng);
    world.witness = (struct witness_model){.latency = plan->latency, .eviction_ns = gap_ns / 5};
    const struct preference preferences[JOB_HOSTS_MAX] = {0};
    struct job_election *election = lease_election_new(&world, preferences, e.hosts, plan->trace);
    for (int host = 0; host < e.hosts; host++) {
        world_set_voters(lease_election_world(election), host, e.hosts);
    }
    e.fleet = fleet_new(&config, election);
    host_trace(e.fleet->hosts, "wait-for-all is ", config.waits_for_all ? "on" : "off");
    pass(&e, BOOT_NS);
    for (int round = 0; round < ROUNDS; round++) {
        play_round(&e);
    }
    recover(&e);
    const struct job_verdict verdict = order_referee_verdict(&e.referee.orders);
    fleet_free(e.fleet);
    job_referee_free(e.referee.orders.job);
    return verdict;
}
