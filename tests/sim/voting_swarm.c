// SPDX-License-Identifier: MIT
// Runs a job under voting in random worlds. No fault may make two jobs or two leases overlap, or
// the epoch fall, and the job must return when all faults are repaired.
//
//   voting_swarm [--runs WORLDS] [--first SEED] [--only KIND]
//       runs WORLDS (200) worlds of each kind, from SEED (1) on, and lists those with a violation
//   voting_swarm -t KIND SEED
//       prints the trace of one world
//   voting_swarm -i VIOLATION KIND WORLDS
//       prints the first world with that violation; fails if there is none
//
// The kinds: `single` has one fault and checks its documented outcome. `chaos` combines any faults
// of hosts, network and witness. `duel` repeats those that make a pair compete for the witness.
// `change` turns voting on, or adds or removes a voter under chaos. `broker` makes the witness
// unsuitable or moves its name; only there is an overlap excused, if both voters have warned.
// `yield` breaks the service on a leader that only the witness connects to its peer.
// `reset` and `fence` have a watchdog and a disk that may refuse to stop, with one fault or chaos.
#include "base/util/watchdog_times.h"
#include "campaign.h"
#include "sim/job/episode.h"
#include "sim/job/lease_election.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

enum { WORLDS = 200, HOSTS = 5 };
#define SECONDS(s) ((int64_t)((s)*1e9))

enum breach { OVERLAP, EPOCH, LATE, UNPROVOKED, STATUS, VIOLATIONS };
static const char *const violations[] = {"overlap", "epoch", "late", "unprovoked", "status"};

struct judgement {
    double at[VIOLATIONS]; // the time of the first violation of each kind, or 0
    int starts;
};

struct run {
    struct prng prng;
    struct fleet *fleet;
    struct world *world;
    FILE *trace;
    int hosts;
    struct params params;
    int64_t lease_ns, grace_ns;
    int64_t wait_ns; // for the longest watchdog timeout; 0: there is none
    // The network.
    bool is_blocked[HOSTS][HOSTS];
    double loss;
    int64_t latency_ns, repaired_ns;
    // The referee.
    struct judgement verdict;
    int64_t until_ns[HOSTS], epoch, started_ns, ended_ns;
    bool is_active[HOSTS], has_restarted[HOSTS];
    bool is_excused;    // the witness is unsuitable, and both voters have reported that
    int64_t doubled_ns; // since when two jobs run, or 0
};

// --- The referee ---------------------------------------------------------------------------------

static void require(struct run *r, bool holds, enum breach violation)
{
    if (r->is_excused && (violation == OVERLAP || violation == EPOCH)) {
        return;
    }
    if (!holds && r->verdict.at[violation] == 0) {
        r->verdict.at[violation] = (double)world_now_ns(r->world) / 1e9;
    }
}

// A lease lasts until its end or its `release`, also if its process is dead or frozen.
static void watch_leases(void *context, const struct world_event *news)
{
    struct run *r = context;
    const struct effect *effect = news->effect;
    if (news->type != WORLD_EFFECT) {
        return;
    }
    if (effect->type == EFFECT_SEND && effect->send.type == MESSAGE_RELEASE &&
        effect->send.epoch > 0) {
        r->until_ns[news->node] = 0;
    }
    const struct event *event = &effect->event;
    if (effect->type != EFFECT_EVENT ||
        !(event->type == EVENT_STEADY || (event->type == EVENT_STOPPING && event->until_ns > 0))) {
        return;
    }
    for (int i = 0; i < r->hosts; i++) {
        require(r, i == news->node || r->until_ns[i] <= news->now_ns, OVERLAP);
    }
    require(r, event->epoch >= r->epoch, EPOCH);
    r->epoch = event->epoch;
    r->until_ns[news->node] = world_time_of(r->world, news->node, event->until_ns);
}

static int count_jobs(const struct run *r)
{
    int count = 0;
    for (int i = 0; i < r->hosts; i++) {
        count += r->is_active[i];
    }
    return count;
}

static void watch_job(void *context, const struct job_event *event)
{
    struct run *r = context;
    require(r, count_jobs(r) < 2 || event->now_ns == r->doubled_ns, OVERLAP);
    r->doubled_ns = event->now_ns;
    if (event->type == JOB_STARTED || event->type == JOB_RESUMED) {
        r->is_active[event->host] = true;
    } else if (event->type == JOB_ENDED || event->type == JOB_PAUSED) {
        r->is_active[event->host] = false;
    }
    r->verdict.starts += event->type == JOB_STARTED;
    r->started_ns = event->type == JOB_STARTED ? event->now_ns : r->started_ns;
    r->ended_ns = event->type == JOB_ENDED ? event->now_ns : r->ended_ns;
    r->has_restarted[event->host] |= event->type == JOB_AGENT_STARTED;
}

static bool is_fully_redundant(const struct run *r, int host)
{
    const struct voting_status status = world_voting_status(r->world, host);
    return status.silent == 0 && !status.lacks_witness && !status.is_unproved &&
           status.cut_off == 0 && status.unsafe == 0 && name_is_none(status.dissenter);
}

// --- Faults --------------------------------------------------------------------------------------

static int below(struct run *r, int count)
{
    return (int)prng_below(&r->prng, (uint64_t)count);
}

static int64_t up_to(struct run *r, double seconds)
{
    return prng_between(&r->prng, 0, SECONDS(seconds));
}

static void pass(struct run *r, int64_t span_ns)
{
    fleet_run(r->fleet, fleet_now_ns(r->fleet) + span_ns);
}

static void say(const struct run *r, const char *what, int host)
{
    if (r->trace != NULL) {
        fprintf(r->trace, "%.6f %s # network: %s\n", (double)fleet_now_ns(r->fleet) / 1e9,
                job_host_name(host), what);
    }
}

static int64_t choose_latency(void *context, int from, int to)
{
    struct run *r = context;
    if (r->is_blocked[from][to] || (r->loss > 0 && prng_bernoulli(&r->prng, r->loss))) {
        return -1;
    }
    return NS_PER_MS / 10 + prng_between(&r->prng, 0, r->latency_ns >> 2 * below(r, 3));
}

static void block(struct run *r, int host, bool sending, bool receiving)
{
    say(r,
        sending && receiving ? "no peers"
        : sending            ? "peers do not hear it"
                             : "hears no peer",
        host);
    for (int i = 0; i < r->hosts; i++) {
        r->is_blocked[host][i] |= sending;
        r->is_blocked[i][host] |= receiving;
    }
}

static void cut_witness(struct run *r, int host, bool cut)
{
    say(r, cut ? "no witness" : "reaches the witness", host);
    world_cut_witness(r->world, host, cut);
}

static void run_witness(struct run *r, bool runs)
{
    say(r, runs ? "the witness starts" : "the witness stops", NO_HOST);
    world_run_witness(r->world, runs);
}

static void repair_peers(struct run *r)
{
    say(r, "all paths between peers work", NO_HOST);
    memset(r->is_blocked, 0, sizeof r->is_blocked);
    r->loss = 0;
    r->latency_ns = r->params.gap_ns / 100;
}

static void repair(struct run *r)
{
    repair_peers(r);
    run_witness(r, true);
    for (int i = 0; i < r->hosts; i++) {
        world_cut_witness(r->world, i, false);
        world_set_send_only(r->world, i, false);
    }
}

static void inject(struct run *r, enum fault fault, int host, int64_t span_ns)
{
    if (fault == FAULT_HAND_OVER) {
        fleet_hand_over(r->fleet, host, below(r, 2) == 0 ? NO_HOST : below(r, r->hosts));
    } else {
        fleet_inject(r->fleet, fault, host, span_ns);
        r->repaired_ns = MAX(r->repaired_ns, fleet_now_ns(r->fleet) + span_ns);
    }
}

static void block_at_random(struct run *r, bool is_partition)
{
    int sides = below(r, 1 << HOSTS);
    say(r, is_partition ? "a partition" : "random paths are blocked", NO_HOST);
    for (int from = 0; from < r->hosts; from++) {
        for (int to = 0; to < r->hosts; to++) {
            r->is_blocked[from][to] =
                is_partition ? ((sides >> from ^ sides >> to) & 1) != 0 : below(r, 3) == 0;
        }
    }
}

static void disturb_network(struct run *r, int host)
{
    int lot = below(r, 16);
    if (lot < 3) {
        block(r, host, lot != 0, lot != 1);
    } else if (lot < 6) {
        block_at_random(r, lot > 3);
    } else if (lot < 8) {
        say(r, "loss and delay", NO_HOST);
        r->loss = 0.2 * below(r, 4);
        r->latency_ns = up_to(r, 8) >> 2 * below(r, 3);
    } else if (lot < 10) {
        cut_witness(r, host, lot == 8);
    } else if (lot < 12) {
        run_witness(r, false);
        pass(r, up_to(r, 1));
        run_witness(r, below(r, 3) > 0);
    } else if (lot == 12) {
        world_set_send_only(r->world, host, !world_is_send_only(r->world, host));
    } else {
        (lot == 13 ? repair : repair_peers)(r);
    }
}

static void disturb(struct run *r, int count)
{
    for (; count > 0; count--) {
        int leader = fleet_job_host(r->fleet);
        int host = leader != NO_HOST && below(r, 2) == 0 ? leader : below(r, r->hosts);
        if (below(r, 5) < 2) {
            enum fault fault = (enum fault)below(r, FAULT_LINK_DOWN + 1);
            inject(r, fault, host, up_to(r, 10) >> below(r, 4));
        } else {
            disturb_network(r, host);
        }
        pass(r, up_to(r, 8) >> below(r, 4));
    }
}

// --- The kinds of world --------------------------------------------------------------------------

// Returns whether a job has run for a second within the time.
static bool await_job(struct run *r, int64_t span_ns)
{
    for (int64_t end_ns = fleet_now_ns(r->fleet) + span_ns; fleet_now_ns(r->fleet) < end_ns;) {
        pass(r, SECONDS(0.5));
        if (count_jobs(r) == 1 && fleet_now_ns(r->fleet) > r->started_ns + NS_PER_S) {
            return true;
        }
    }
    return false;
}

// The bound has room for a backoff after a crash, and for a hand-over that follows.
static void recover(struct run *r)
{
    repair(r);
    fleet_run(r->fleet, MAX(r->repaired_ns, fleet_now_ns(r->fleet)) + r->lease_ns);
    require(r, await_job(r, SECONDS(12) + r->grace_ns + 2 * r->lease_ns + 2 * r->wait_ns), LATE);
}

static void play_chaos(struct run *r)
{
    pass(r, up_to(r, 14));
    disturb(r, 3 + below(r, 10));
    recover(r);
}

// Separates the halves, and takes the witness from them and returns it at awkward times.
static void play_duel(struct run *r)
{
    pass(r, SECONDS(6) + up_to(r, 7));
    for (int round = below(r, 3); round >= 0; round--) {
        int leader = MAX(fleet_job_host(r->fleet), 0);
        block(r, leader, true, below(r, 4) > 0);
        for (int steps = 1 + below(r, 6); steps > 0; steps--) {
            int lot = below(r, 8), host = below(r, r->hosts);
            pass(r, up_to(r, 7) >> below(r, 3));
            if (lot < 5) {
                cut_witness(r, host, lot < 3);
            } else {
                inject(r, lot == 5 ? FAULT_KILL_AGENT : FAULT_STALL, host, up_to(r, 3));
            }
        }
        pass(r, up_to(r, 6));
        repair(r);
        pass(r, up_to(r, 3));
    }
    recover(r);
}

// Restarts each of the first `count` hosts with new voters. The last host stays off meanwhile,
// unless it is among them.
static void change_voters(struct run *r, int count, int voters, bool disturbs)
{
    int first = below(r, count);
    for (int i = 0; i < count; i++) {
        int host = (first + i) % count;
        world_set_voters(r->world, host, voters);
        r->has_restarted[host] = false;
        for (int64_t next_ns = NEVER; fleet_now_ns(r->fleet) < next_ns;) {
            if (count < r->hosts) {
                inject(r, FAULT_POWER, r->hosts - 1, SECONDS(2.1));
            }
            if (!r->has_restarted[host]) {
                inject(r, FAULT_STOP_AGENT, host, 0);
            } else if (next_ns == NEVER) {
                next_ns = fleet_now_ns(r->fleet) + up_to(r, 8);
            }
            if (disturbs && below(r, 3) == 0) {
                disturb_network(r, below(r, count));
            }
            pass(r, NS_PER_S);
        }
    }
}

static void play_change(struct run *r)
{
    int lot = below(r, 3), fewer = r->hosts - 1;
    for (int i = 0; i < r->hosts; i++) {
        world_set_voters(r->world, i, lot == 0 ? 0 : lot == 1 && i < fewer ? fewer : r->hosts);
    }
    int64_t calm_ns = SECONDS(6) + up_to(r, 8);
    inject(r, FAULT_POWER, fewer, lot == 1 ? calm_ns + 1 : 0);
    pass(r, calm_ns);
    change_voters(r, lot == 0 ? r->hosts : fewer, lot == 2 ? fewer : r->hosts, lot != 0);
    if (lot == 2) {
        inject(r, FAULT_POWER, fewer, SECONDS(1000));
        r->repaired_ns = 0;
    }
    disturb(r, below(r, 4));
    recover(r);
}

// Injects a fault that must not disturb the job.
static void spare_job(struct run *r, int leader, int other)
{
    static const enum fault faults[] = {FAULT_POWER,      FAULT_PAUSE, FAULT_KILL_AGENT,
                                        FAULT_STOP_AGENT, FAULT_CUT,   FAULT_LINK_DOWN};
    int lot = below(r, 12);
    if (lot < 6) {
        inject(r, faults[lot], other, up_to(r, 20));
    } else if (lot < 9) {
        block(r, other, lot != 6, lot != 7);
    } else if (lot == 9) {
        run_witness(r, false);
    } else if (lot == 10) {
        cut_witness(r, below(r, r->hosts), true);
    } else if (r->hosts == 2) { // the peer's death removes the carrier
        inject(r, FAULT_POWER, other, SECONDS(15));
        inject(r, FAULT_LINK_DOWN, leader, SECONDS(15));
    }
    pass(r, up_to(r, 22));
    repair(r);
}

// Injects a fault of the leader, and returns the bound for the job's return.
static int64_t hit_leader(struct run *r, int leader)
{
    static const enum fault faults[] = {FAULT_POWER, FAULT_PAUSE, FAULT_KILL_AGENT, FAULT_STALL,
                                        FAULT_CUT};
    int64_t bound_ns = failover_bound_silent_ns(&r->params, r->lease_ns, r->params.gap_ns / 4);
    int lot = below(r, 7);
    if (lot < 5) {
        inject(r, faults[lot], leader, lot == 0 || lot == 2 ? up_to(r, 15) : SECONDS(15));
    } else if (lot == 5) {
        world_set_send_only(r->world, leader, true);
        bound_ns += r->lease_ns;
    } else {
        inject(r, FAULT_STOP_AGENT, leader, up_to(r, 5));
        bound_ns = r->grace_ns + r->params.gap_ns / 2;
    }
    return bound_ns;
}

static void override(struct run *r, int survivor)
{
    run_witness(r, false);
    for (int i = 0; i < r->hosts; i++) {
        inject(r, FAULT_POWER, i, i != survivor ? SECONDS(20) : 0);
    }
    pass(r, SECONDS(8));
    require(r, count_jobs(r) == 0, OVERLAP);
    world_input(r->world, survivor, (struct input){.type = INPUT_SOLO});
    require(r, await_job(r, SECONDS(3) + r->params.gap_ns), LATE);
    require(r, world_voting_status(r->world, survivor).unsafe == UNSAFE_SOLO, STATUS);
    repair(r);
}

// Each agent restarts as soon as the previous one is back. More voters must wait for full
// redundancy instead.
static void restart_in_turn(struct run *r)
{
    for (int i = 0, first = below(r, r->hosts); i < r->hosts; i++) {
        int host = (first + i) % r->hosts;
        r->has_restarted[host] = false;
        inject(r, FAULT_STOP_AGENT, host, 0);
        for (int64_t end_ns = NEVER; fleet_now_ns(r->fleet) < end_ns;) {
            pass(r, SECONDS(0.1));
            require(r,
                    count_jobs(r) == 1 || fleet_now_ns(r->fleet) < r->ended_ns + r->params.gap_ns,
                    LATE);
            if (end_ns == NEVER && r->has_restarted[host]) {
                end_ns = fleet_now_ns(r->fleet) + up_to(r, 3) + (r->hosts > 2 ? SECONDS(12) : 0);
            }
        }
    }
}

static void play_single(struct run *r)
{
    pass(r, SECONDS(14) + up_to(r, 3));
    int leader = fleet_job_host(r->fleet), lot = below(r, 10), starts = r->verdict.starts;
    require(r, leader != NO_HOST, LATE);
    leader = MAX(leader, 0);
    for (int i = 0; i < r->hosts; i++) {
        require(r, is_fully_redundant(r, i), STATUS);
    }
    int64_t hit_ns = fleet_now_ns(r->fleet);
    if (lot < 4) {
        spare_job(r, leader, (leader + 1 + below(r, r->hosts - 1)) % r->hosts);
    } else if (lot < 8) {
        pass(r, hit_leader(r, leader));
        require(r, r->started_ns > hit_ns && count_jobs(r) == 1, LATE);
        repair(r);
        starts++;
    } else if (lot == 8) {
        override(r, below(r, r->hosts));
        starts++;
    } else {
        restart_in_turn(r);
        starts = r->verdict.starts;
    }
    fleet_run(r->fleet, MAX(r->repaired_ns, fleet_now_ns(r->fleet)) + SECONDS(16));
    require(r, r->verdict.starts <= starts + (lot == 9) && count_jobs(r) == 1, UNPROVOKED);
    require(r, is_fully_redundant(r, below(r, r->hosts)), STATUS);
}

static void require_redundancy(struct run *r, bool is_full)
{
    for (int i = 0; i < r->hosts; i++) {
        require(r, is_fully_redundant(r, i) == is_full, STATUS);
    }
}

static void replace_witness(struct run *r, enum witness_kind kind)
{
    static const char *const texts[] = {"the witness evicts", "the witness ignores a take-over",
                                        "the witness refuses a take-over",
                                        "the witness mutes the loser"};
    say(r, texts[kind], NO_HOST);
    world_replace_witness(r->world, kind);
}

static void move_witness(struct run *r, int host, int broker)
{
    say(r, broker == 0 ? "the name leads to the first broker" : "the name leads to another", host);
    world_move_witness(r->world, host, broker);
}

// Returns whether the witness now serves both voters at once.
static bool change_witness(struct run *r, enum witness_kind kind)
{
    int host = below(r, 2), lot = below(r, 3);
    if (kind != WITNESS_EVICTS) {
        run_witness(r, false); // rule U7 assumes that a replacement takes a gap
        pass(r, r->params.gap_ns + (up_to(r, 8) >> below(r, 8)));
        replace_witness(r, kind);
        return kind == WITNESS_IGNORES;
    }
    move_witness(r, host, 1);
    if (lot > 0) {
        pass(r, up_to(r, 30) >> below(r, 4));
        move_witness(r, 1 - host, lot);
    }
    return lot != 1;
}

// The voters can communicate for 60 s after the change, although other faults disturb the first
// test.
static void play_broker(struct run *r)
{
    enum witness_kind kind =
        below(r, 3) == 0 ? WITNESS_EVICTS : (enum witness_kind)below(r, WITNESS_KINDS);
    pass(r, up_to(r, 25));
    bool is_shared = change_witness(r, kind), is_suitable = kind == WITNESS_EVICTS && !is_shared;
    int64_t changed_ns = fleet_now_ns(r->fleet);
    pass(r, up_to(r, 8) >> below(r, 4));
    int lot = below(r, 4);
    if (lot == 0) {
        replace_witness(r, kind);
    } else if (lot == 1) {
        inject(r, FAULT_HAND_OVER, below(r, 2), 0);
    }
    fleet_run(r->fleet, changed_ns + SECONDS(10));
    while (fleet_now_ns(r->fleet) < changed_ns + SECONDS(60)) {
        pass(r, SECONDS(2));
        if (is_shared || kind == WITNESS_REFUSES) {
            require_redundancy(r, false);
        }
    }
    if (kind != WITNESS_MUTES) { // a loser that notices by its timeout may be just in time
        require_redundancy(r, is_suitable);
    }
    for (int i = 0; i < r->hosts; i++) {
        require(r, (world_voting_status(r->world, i).unsafe != 0) == is_shared, STATUS);
    }
    block(r, 0, true, true);
    pass(r, up_to(r, 20));
    // An agent that restarts forgets that the witness has failed.
    r->is_excused = is_shared && r->verdict.at[STATUS] == 0;
    disturb(r, below(r, 3));
    if (below(r, 8) > 0) {
        return; // the repair takes as long as all the rest
    }
    if (is_shared) {
        move_witness(r, 0, 0);
        move_witness(r, 1, 0);
    }
    replace_witness(r, WITNESS_EVICTS);
    recover(r);
    pass(r, SECONDS(45));
    require_redundancy(r, true);
}

static void play_yield(struct run *r)
{
    static const enum fault faults[] = {FAULT_STOP_RUNNER, FAULT_KILL_RUNNER, FAULT_BROKEN};
    pass(r, SECONDS(14) + up_to(r, 3));
    int leader = MAX(fleet_job_host(r->fleet), 0), lot = below(r, 4);
    block(r, leader, true, true);
    pass(r, up_to(r, 12));
    if (lot < 3) {
        inject(r, faults[lot], leader, SECONDS(100));
        if (faults[lot] == FAULT_BROKEN) {
            inject(r, FAULT_CRASH, leader, 0);
        }
        pass(r, SECONDS(lot < 2 ? 18 : 40) + r->grace_ns);
        require(r, fleet_job_host(r->fleet) == 1 - leader, LATE);
        return;
    }
    // The peer dies, perhaps when it has just taken the witness.
    inject(r, FAULT_STOP_RUNNER, leader, SECONDS(20));
    pass(r, up_to(r, 20));
    inject(r, FAULT_POWER, 1 - leader, SECONDS(100));
    pass(r, SECONDS(22) + r->grace_ns);
    require(r, fleet_job_host(r->fleet) == leader, LATE);
}

// A planned move with a slow stop. The successor does not wait.
static void move_slowly(struct run *r, int leader)
{
    static const enum fault faults[] = {FAULT_HAND_OVER, FAULT_STOP_AGENT, FAULT_DISABLE,
                                        FAULT_STOP_RUNNER, FAULT_KILL_RUNNER};
    enum fault fault = faults[below(r, 5)];
    int64_t stop_ns = up_to(r, 19), begun_ns = fleet_now_ns(r->fleet);
    fleet_set_unmount(r->fleet, leader, stop_ns);
    if (fault == FAULT_HAND_OVER) {
        fleet_hand_over(r->fleet, leader, NO_HOST);
    } else {
        inject(r, fault, leader, SECONDS(60));
    }
    pass(r, r->grace_ns + stop_ns + SECONDS(5));
    require(r, r->started_ns > begun_ns && r->started_ns < r->ended_ns + stop_ns + SECONDS(4),
            LATE);
}

static void play_reset(struct run *r)
{
    static const enum fault faults[] = {FAULT_CUT, FAULT_STALL, FAULT_KILL_AGENT, FAULT_PAUSE};
    pass(r, SECONDS(10) + r->wait_ns + up_to(r, 3));
    int leader = MAX(fleet_job_host(r->fleet), 0), lot = below(r, 6);
    int64_t hit_ns = fleet_now_ns(r->fleet);
    int64_t bound_ns =
        failover_bound_silent_ns(&r->params, r->lease_ns, r->params.gap_ns / 4) + r->wait_ns;
    bool hangs = lot > 2;
    fleet_set_unmount(r->fleet, leader, hangs ? SECONDS(1000) : up_to(r, 3));
    if (lot == 0) {
        move_slowly(r, leader);
    } else if (lot == 1) {
        inject(r, FAULT_STALL, leader, r->params.gap_ns);
        fleet_kill_feeder(r->fleet, leader, up_to(r, 1));
        pass(r, r->wait_ns);
    } else if (lot == 3) {
        inject(r, FAULT_DISABLE, leader, SECONDS(100));
        pass(r, r->grace_ns + DISK_TIMEOUT_NS + r->wait_ns + bound_ns);
    } else {
        inject(r, faults[below(r, hangs ? 4 : 3)], leader, SECONDS(100));
        if (lot == 5) {
            pass(r, prng_between(&r->prng, 0, r->wait_ns));
            fleet_kill_feeder(r->fleet, leader, up_to(r, 1));
        }
        fleet_run(r->fleet, hit_ns + bound_ns + SECONDS(0.3)); // the keeper polls, and mounts
    }
    require(r, count_jobs(r) == 1 && (r->started_ns > hit_ns) == (lot != 1), LATE);
    require(r, fleet_fencing(r->fleet).resets == hangs, UNPROVOKED);
}

static void play_fence(struct run *r)
{
    pass(r, r->wait_ns + up_to(r, 12));
    for (int round = 2 + below(r, 8); round > 0; round--) {
        int leader = below(r, r->hosts), lot = below(r, 6);
        for (int i = 0; i < r->hosts; i++) {
            fleet_set_unmount(r->fleet, i,
                              below(r, 2) == 0 ? SECONDS(1000) : up_to(r, 8) >> below(r, 6));
            leader = r->until_ns[i] > fleet_now_ns(r->fleet) ? i : leader;
        }
        if (lot < 2) {
            inject(r, lot == 0 ? FAULT_HAND_OVER : FAULT_CUT, leader, up_to(r, 20));
            pass(r, up_to(r, 8));
        } else if (lot == 2) {
            fleet_kill_feeder(r->fleet, below(r, r->hosts), up_to(r, 8));
        } else {
            disturb(r, 1);
        }
    }
    repair(r);
    pass(r, r->wait_ns);
    for (int i = 0; i < r->hosts; i++) {
        fleet_set_unmount(r->fleet, i, 0);
    }
    r->wait_ns += DISK_TIMEOUT_NS / 2; // a stop may still be under way
    recover(r);
}

// Under chaos the hosts have equal timeouts, because every announcement may be lost.
static void add_watchdogs(struct run *r, struct fleet_config *fleet, bool are_equal)
{
    fleet->is_declared = true;
    for (int i = 0; i < r->hosts; i++) {
        fleet->watchdog_s[i] = are_equal && i > 0 ? fleet->watchdog_s[0] : 2 + below(r, 7);
        r->wait_ns = MAX(r->wait_ns, watchdog_wait_ns(fleet->watchdog_s[i]));
    }
}

static const struct kind {
    const char *name;
    void (*play)(struct run *r);
    int sizes[4];
    bool is_harsh; // slow or late timers, connections and clocks, and preemption
} kinds[] = {
    {"single", play_single, {2, 2, 3, 4}, false}, {"chaos", play_chaos, {2, 3, 4, 5}, true},
    {"duel", play_duel, {2, 2, 2, 2}, true},      {"change", play_change, {2, 3, 4, 5}, true},
    {"broker", play_broker, {2, 2, 2, 2}, false}, {"yield", play_yield, {2, 2, 2, 2}, false},
    {"reset", play_reset, {2, 2, 2, 3}, false},   {"fence", play_fence, {2, 2, 3, 4}, true},
};

enum { KINDS = sizeof kinds / sizeof *kinds };

static struct world_config draw_world(struct run *r, const struct kind *kind)
{
    bool has_broker = below(r, 3) == 0;
    const struct episode_plan plan = {
        .params = r->params,
        .latency = {.min_ns = NS_PER_MS / 10, .max_ns = r->latency_ns},
        .has_acks = has_broker,
        .has_presence = has_broker,
        .takeover = below(r, 2) ? TAKEOVER_AT_ONCE : TAKEOVER_SLOT};
    struct world_config config = episode_world(&plan, &r->prng);
    config.choose_latency = choose_latency;
    config.choose_context = config.watch_context = r;
    config.watch = watch_leases;
    config.witness = (struct witness_model){
        .latency = {.min_ns = NS_PER_MS / 10, .max_ns = r->params.gap_ns / 25},
        .eviction_ns = r->params.gap_ns / 5};
    if (kind->is_harsh) {
        config.skew_ppm = below(r, 2) == 0 ? 100 : 5000;
        config.late_ns = below(r, 4) == 0 ? r->params.gap_ns / 25 : 0;
        config.duplicates = below(r, 4) == 0 ? 0.05 : 0;
        config.steady_lease_ns = below(r, 4) == 0 ? SECONDS(20) : 0;
        if (below(r, 2) == 0) {
            config.witness.latency = (struct latency){NS_PER_MS / 10, r->params.gap_ns, true};
        }
    }
    r->lease_ns = config.steady_lease_ns > 0 ? VOTING_HOLD_NS : 2 * r->params.gap_ns;
    return config;
}

static struct judgement play(const struct kind *kind, uint64_t seed, FILE *trace)
{
    struct run r = {.prng = {seed * 16 + (uint64_t)(kind - kinds)}, .trace = trace};
    r.hosts = kind->sizes[below(&r, 4)];
    r.params = params_default;
    r.params.gap_ns = below(&r, 8) == 0 ? SECONDS(0.5) : r.params.gap_ns;
    r.latency_ns = r.params.gap_ns / 100;
    r.grace_ns = below(&r, 2) == 0 ? r.params.gap_ns : 4 * r.params.gap_ns;
    bool preempts = kind->is_harsh && below(&r, 5) == 0;
    const struct preference preferences[JOB_HOSTS_MAX] = {
        {.prefer = preempts ? 50 : 0, .preempt = preempts}};
    const struct world_config world = draw_world(&r, kind);
    struct fleet_config fleet = {.hosts = r.hosts,
                                 .gap_ns = r.params.gap_ns,
                                 .cycle_ns = r.params.cycle_ns,
                                 .start_wait_ns = VOTING_HOLD_NS,
                                 .prefer = {preferences[0].prefer},
                                 .grace_ns = r.grace_ns,
                                 .stop_ns = below(&r, 2) == 0 ? 0 : SECONDS(1000),
                                 .restart_ns = NS_PER_S,
                                 .watch = watch_job,
                                 .watch_context = &r,
                                 .trace = trace};
    if (kind->play == play_reset || kind->play == play_fence) {
        add_watchdogs(&r, &fleet, kind->is_harsh);
    }
    struct job_election *election = lease_election_new(&world, preferences, r.hosts, trace);
    r.world = lease_election_world(election);
    for (int i = 0; i < r.hosts; i++) {
        world_set_voters(r.world, i, r.hosts);
    }
    r.fleet = fleet_new(&fleet, election);
    for (int i = 0; i < r.hosts; i++) {
        inject(&r, FAULT_POWER, i, 1 + up_to(&r, 1));
    }
    if (trace != NULL) {
        fprintf(trace, "%d hosts, gap %g s, lease %g s\n", r.hosts, (double)r.params.gap_ns / 1e9,
                (double)r.lease_ns / 1e9);
    }
    kind->play(&r);
    require(&r, count_jobs(&r) < 2, OVERLAP);
    require(&r, fleet_fencing(r.fleet).overlaps == 0, OVERLAP);
    require(&r, fleet_fencing(r.fleet).needless_resets == 0, UNPROVOKED);
    fleet_free(r.fleet);
    return r.verdict;
}

// --- The command line ----------------------------------------------------------------------------

static bool print_violations(const struct kind *kind, uint64_t seed,
                             const struct judgement *verdict)
{
    bool has_any = false;
    for (int i = 0; i < VIOLATIONS; i++) {
        if (verdict->at[i] > 0) {
            printf("    voting_swarm -t %s %" PRIu64 ": %s at %.3f s\n", kind->name, seed,
                   violations[i], verdict->at[i]);
            has_any = true;
        }
    }
    return has_any;
}

static bool run_kind(const struct kind *kind, uint64_t first, uint64_t runs)
{
    uint64_t broken = 0, starts = 0;
    for (uint64_t seed = first; seed < first + runs; seed++) {
        const struct judgement verdict = play(kind, seed, NULL);
        broken += print_violations(kind, seed, &verdict);
        starts += (uint64_t)verdict.starts;
    }
    printf("%s %" PRIu64 " %s worlds with voting from %" PRIu64 " on: %" PRIu64
           " starts of the job, %" PRIu64 " worlds with a violation\n",
           broken == 0 ? "ok" : "not ok", runs, kind->name, first, starts, broken);
    return broken == 0;
}

static bool seek(const char *violation, const struct kind *kind, uint64_t runs)
{
    for (uint64_t seed = 1; seed <= runs; seed++) {
        const struct judgement verdict = play(kind, seed, NULL);
        for (int i = 0; i < VIOLATIONS; i++) {
            if (verdict.at[i] > 0 && strcmp(violations[i], violation) == 0) {
                printf("%s %" PRIu64 ": %s at %.3f s\n", kind->name, seed, violation,
                       verdict.at[i]);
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
    fprintf(stderr, "voting_swarm: no such kind: %s\n", name);
    exit(2);
}

int main(int argc, char **argv)
{
    struct campaign campaign;
    if (argc == 4 && strcmp(argv[1], "-t") == 0) {
        uint64_t seed = campaign_number(argv[3]);
        const struct judgement verdict = play(find_kind(argv[2]), seed, stdout);
        return print_violations(find_kind(argv[2]), seed, &verdict);
    }
    if (argc == 5 && strcmp(argv[1], "-i") == 0) {
        return !seek(argv[2], find_kind(argv[3]), campaign_number(argv[4]));
    }
    if (campaign_read(&campaign, argc, argv) != argc || campaign.table) {
        fputs("usage: voting_swarm [--runs WORLDS] [--first SEED] [--only KIND]\n"
              "       voting_swarm -t KIND SEED | -i VIOLATION KIND WORLDS\n",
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
