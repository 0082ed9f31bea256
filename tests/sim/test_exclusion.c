// SPDX-License-Identifier: MIT
// Groups on a broker through outages. Each node has a command, which the runner's real rules start
// and stop. The referee excuses no overlap, neither of two roles nor of two commands.

#include "ctl/role/role.h"
#include "harness/test.h"
#include "world_broker.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { NODES_MAX = 4, WORLDS = 150, FAULTS_PER_WORLD = 12 };
#define GAP_NS (params_default.gap_ns)
#define TICK_NS (10 * NS_PER_MS) // a fifth of the margin before SIGKILL

struct plan {
    int lease_s, keepalive_s;
    int64_t grace_ns;
    int64_t stop_ns; // the time that a command needs after SIGTERM
    bool is_serf;
};

// The one line with `--grace 10`, and a command that ignores SIGTERM.
static const struct plan line = {
    .lease_s = 10, .keepalive_s = 120, .grace_ns = 10 * NS_PER_S, .stop_ns = 1000 * NS_PER_S};

static struct world *world;
static struct {
    struct plan plan;
    uint64_t seed;
    struct prng prng;
    struct command {
        struct role role;
        struct role_control control;
        int64_t term_ns, ended_ns; // of the last run; 0: not yet
    } commands[NODES_MAX];
    int starts, terms;
} trial;

static int64_t now_ns(void)
{
    return world_now_ns(world);
}

// --- The commands --------------------------------------------------------------------------------

static void watch(void *context, const struct world_event *news)
{
    struct command *command = &trial.commands[news->node];
    (void)context;
    if (news->type == WORLD_STARTED || news->type == WORLD_KILLED) {
        *command = (struct command){.role = {.kind = ROLE_STEADY, .gap_ns = GAP_NS},
                                    .control = {.grace_ns = trial.plan.grace_ns}};
    }
    if (news->type != WORLD_EFFECT || news->effect->type != EFFECT_EVENT) {
        return;
    }

    const struct event *event = &news->effect->event;
    json_t *json = NULL;
    if (event->type == EVENT_STEADY) {
        json = json_pack("{s:s, s:f, s:f, s:I}", "event", "steady", "until",
                         (double)world_time_of(world, news->node, event->until_ns) / 1e9, "notice",
                         (double)event->notice_ns / 1e9, "epoch", (json_int_t)event->epoch);
    } else if (event->type == EVENT_UNSTEADY) {
        json = json_pack("{s:s}", "event", "unsteady");
    }
    role_event(&command->role, json, now_ns());
    json_decref(json);
}

static void terminate(struct command *command)
{
    if (command->term_ns == 0) {
        command->term_ns = now_ns();
        trial.terms++;
    }
}

static void supervise(struct command *command)
{
    struct directive directive;
    while ((directive = role_control_next(&command->control, &command->role, now_ns())).kind !=
           DIRECTIVE_NONE) {
        if (directive.kind == DIRECTIVE_START) {
            command->term_ns = command->ended_ns = 0;
            trial.starts++;
        } else if (directive.kind == DIRECTIVE_STOP) {
            terminate(command);
        }
    }
    if (!command->control.is_running) {
        return;
    }

    struct deadline deadline = command->control.deadline;
    int64_t next_ns = 0;
    deadline.term_sent_ns = command->term_ns;
    enum deadline_action action = deadline_next_action(&deadline, now_ns(), &next_ns);
    if (action != DEADLINE_WAIT) {
        terminate(command);
    }
    bool has_stopped = command->term_ns != 0 && now_ns() >= command->term_ns + trial.plan.stop_ns;
    if (action == DEADLINE_KILL || has_stopped) {
        command->ended_ns = now_ns();
        role_control_ended(&command->control);
    }
}

// Returns the node whose command runs, or -1.
static int running(void)
{
    for (int i = 0; i < world_count(world); i++) {
        if (trial.commands[i].control.is_running) {
            return i;
        }
    }
    return -1;
}

// --- The referee ---------------------------------------------------------------------------------

static void judge(void)
{
    int roles = 0, commands = 0;
    for (int i = 0; i < world_count(world); i++) {
        const struct command *command = &trial.commands[i];
        roles += command->role.is_held && command->role.until_ns > now_ns();
        commands += command->control.is_running;
    }
    if (roles > 1 || commands > 1) {
        ck_abort_msg("seed %" PRIu64 ": %d leaders and %d commands at %.3f s", trial.seed, roles,
                     commands, (double)now_ns() / 1e9);
    }
}

static void run_for(int64_t span_ns)
{
    for (int64_t end_ns = now_ns() + span_ns; now_ns() < end_ns;) {
        world_run(world, now_ns() + TICK_NS);
        for (int i = 0; i < world_count(world); i++) {
            supervise(&trial.commands[i]);
        }
        judge();
    }
}

// Returns how long it has taken until the next start of a command.
static int64_t await_start(int64_t limit_ns)
{
    int64_t began_ns = now_ns();
    for (int starts = trial.starts; trial.starts == starts; run_for(TICK_NS)) {
        if (now_ns() > began_ns + limit_ns) {
            ck_abort_msg("seed %" PRIu64 ": no command has started", trial.seed);
        }
    }
    return now_ns() - began_ns;
}

// --- Worlds --------------------------------------------------------------------------------------

static void open_world(const struct plan *plan, uint64_t seed, int count)
{
    memset(&trial, 0, sizeof trial);
    trial.plan = *plan;
    trial.prng.state = trial.seed = seed;
    int64_t latency_ns = prng_between(&trial.prng, NS_PER_MS, 50 * NS_PER_MS);
    const struct latency latency = {.min_ns = latency_ns, .max_ns = latency_ns};
    world = world_new(
        &(struct world_config){.seed = seed,
                               .params = params_default,
                               .latency = latency,
                               .skew_ppm = 100,
                               .keepalive_ns = plan->keepalive_s * NS_PER_S,
                               .steady_lease_ns = plan->lease_s * NS_PER_S,
                               .hints = {.given = true,
                                         .latency = latency,
                                         .silence_ns = plan->keepalive_s * NS_PER_S * 3 / 2,
                                         .restarts_timeout = true},
                               .records = plan->is_serf ? RECORDS_NONE : RECORDS_RETAINED,
                               .misses_crashes = plan->is_serf,
                               .has_roster = true,
                               .watch = watch});
    for (int i = 0; i < count; i++) {
        char name[16];
        snprintf(name, sizeof name, "n%d", i);
        world_set_minimal(world, world_add(world, name, 0), plan->keepalive_s == 120);
    }
}

// Node 0 leads, and the standby 1 has heard it. The seed also chooses the phase of the heartbeats.
static void open_pair(const struct plan *plan, uint64_t seed)
{
    open_world(plan, seed, 2);
    world_start(world, 0);
    await_start(30 * NS_PER_S);
    world_start(world, 1);
    run_for(20 * NS_PER_S + (int64_t)seed * 300 * NS_PER_MS);
}

static void restart_broker(int64_t down_ns, bool sends_wills, bool keeps_records)
{
    world_restart_broker(world, sends_wills, keeps_records);
    run_for(down_ns);
    for (int i = 0; i < world_count(world); i++) {
        if (world_is_running(world, i) && !world_is_up(world, i) && !world_is_frozen(world, i)) {
            world_link(world, i, true);
        }
    }
}

static void close_world(void)
{
    world_free(world);
}

enum { PHASES = 16 }; // steps of 0.3 s cover the 4.5 s between two heartbeats

FIXTURE(.tear_down = close_world, .timeout_s = TEST_NO_TIMEOUT);
CASE("L1: the first wait");

TEST(newcomer_waits_for_a_silent_leader, .loops = 2 * PHASES)
{
    open_pair(&line, (uint64_t)_i / 2);
    world_stop(world, 1);
    world_cut(world, 0, true);
    world_set_keepalive(world, 1, (_i % 2 == 0 ? 120 : 5) * NS_PER_S, 0);
    world_start(world, 1);
    int64_t waited_ns = await_start(10 * NS_PER_S + 2 * GAP_NS);
    ck_assert_int_ge(waited_ns, 10 * NS_PER_S);
    ck_assert_int_eq(running(), 1);
}

TEST(newcomer_that_hears_the_leader_can_succeed_it)
{
    open_world(&line, 1, 2);
    world_start(world, 0);
    await_start(30 * NS_PER_S);
    world_start(world, 1);
    run_for(3 * GAP_NS);
    world_stop(world, 0);
    await_start(GAP_NS);
}

// The votes exclude a silent leader, so voters do not wait for their lease.
TEST(voters_keep_their_rules)
{
    open_world(&line, 1, 3);
    for (int i = 0; i < 3; i++) {
        world_set_voters(world, i, 3);
        world_start(world, i);
    }
    await_start(4 * GAP_NS);
    ck_assert_int_eq(trial.commands[running()].role.notice_ns, 0);
}

CASE("L6: reports that a leader is gone");

TEST(will_of_the_leader_ends_no_wait, .loops = PHASES)
{
    open_pair(&line, (uint64_t)_i);
    world_close_at_broker(world, 0);
    await_start(10 * NS_PER_S + 2 * GAP_NS);
}

TEST(cleared_record_ends_no_wait, .loops = PHASES)
{
    open_pair(&line, (uint64_t)_i);
    world_cut(world, 0, true);
    world_notify_presence(world, 0, 1, false);
    await_start(10 * NS_PER_S + 2 * GAP_NS);
}

CASE("L9: outages");

TEST(command_outlasts_a_short_outage, .loops = 2 * PHASES)
{
    open_pair(&line, (uint64_t)_i / 2);
    restart_broker(2 * NS_PER_S, _i % 2 == 0, false);
    run_for(30 * NS_PER_S);
    ck_assert_int_eq(trial.starts, 1);
    ck_assert_int_eq(trial.terms, 0);
}

TEST(short_grace_leaves_more_time_for_an_outage, .loops = PHASES)
{
    struct plan plan = line;
    plan.grace_ns = GAP_NS;
    open_pair(&plan, (uint64_t)_i);
    restart_broker(3500 * NS_PER_MS, false, false);
    run_for(30 * NS_PER_S);
    ck_assert_int_eq(trial.terms, 0);
}

TEST(command_gets_its_grace_in_a_long_outage, .loops = PHASES)
{
    struct plan plan = line;
    plan.grace_ns = 3 * NS_PER_S;
    open_pair(&plan, (uint64_t)_i);
    world_link(world, 0, false);
    await_start(10 * NS_PER_S + 2 * GAP_NS);
    const struct command *first = &trial.commands[0];
    ck_assert_int_ge(first->ended_ns - first->term_ns, plan.grace_ns - TICK_NS);
}

TEST(command_that_stops_at_once_stays_down_during_the_outage, .loops = PHASES)
{
    struct plan plan = line;
    plan.stop_ns = 0;
    open_pair(&plan, (uint64_t)_i);
    world_restart_broker(world, false, true);
    run_for(30 * NS_PER_S);
    ck_assert_int_eq(trial.starts, 1);
    ck_assert_int_eq(running(), -1);
}

TEST(long_grace_stops_no_healthy_command, .loops = 4 * 4)
{
    static const int leases_s[] = {3, 5, 10, 23}, keepalives_s[] = {2, 5, 10, 120};
    struct plan plan = line;
    plan.lease_s = leases_s[_i / 4];
    plan.keepalive_s = keepalives_s[_i % 4];
    open_pair(&plan, 1);
    run_for(100 * NS_PER_S);
    ck_assert_int_eq(trial.starts, 1);
    ck_assert_int_eq(trial.terms, 0);
}

TEST(leader_stops_when_its_serf_agent_restarts)
{
    struct plan plan = line;
    plan.is_serf = true;
    open_pair(&plan, 1);
    world_link(world, 0, false);
    ck_assert(!trial.commands[0].role.is_held);
}

// The restarted Serf agent acknowledges the leader's packets, but passes them on only after 3 s,
// when it has rejoined. The standby's wait for a lease of 3 s ends before that.
TEST(serf_agent_that_rejoins_late_causes_no_second_command, .loops = PHASES)
{
    struct plan plan = line;
    plan.is_serf = true;
    plan.lease_s = 3;
    plan.keepalive_s = 5;
    open_pair(&plan, (uint64_t)_i);

    world_link(world, 0, false);
    run_for(NS_PER_S / 2);
    world_split_view_channel(world, 0, 1);
    world_link(world, 0, true);
    run_for(3 * NS_PER_S);
    world_split_view_channel(world, 0, 0);

    run_for(30 * NS_PER_S);
    ck_assert_int_ge(running(), 0);
}

// --- Random faults -------------------------------------------------------------------------------

enum fault { KILL, FREEZE, CUT, CLOSE, CLOSE_AT_BROKER, CLEAR, RESTART_BROKER, FAULTS };

static int draw(int below)
{
    return (int)prng_below(&trial.prng, (uint64_t)below);
}

static int64_t draw_span_ns(void)
{
    static const int64_t limits_s[] = {1, 4, 16, 30};
    return prng_between(&trial.prng, 0, limits_s[draw(4)] * NS_PER_S);
}

static void repair(int node)
{
    if (!world_is_running(world, node)) {
        world_start(world, node);
    }
    if (world_is_frozen(world, node)) {
        world_thaw(world, node);
    }
    // TCP delivers what it could not send, or fails. The world has dropped those packets.
    if (world_is_cut(world, node)) {
        world_link(world, node, false);
        world_cut(world, node, false);
    }
    if (!world_is_up(world, node)) {
        world_link(world, node, true);
    }
}

static void inject(enum fault fault, int node)
{
    switch (fault) {
    case KILL:
        world_kill(world, node);
        break;
    case FREEZE:
        world_freeze(world, node);
        break;
    case CUT:
        world_cut(world, node, true);
        break;
    case CLOSE:
        world_link(world, node, false);
        break;
    case CLOSE_AT_BROKER:
        world_close_at_broker(world, node);
        break;
    case CLEAR:
        world_cut(world, node, true);
        for (int to = 0; to < world_count(world); to++) {
            if (to != node && world_is_up(world, to)) {
                world_notify_presence(world, node, to, false);
            }
        }
        break;
    case RESTART_BROKER: {
        int64_t down_ns = draw_span_ns();
        int lot = draw(4);
        restart_broker(down_ns, lot / 2 == 0, lot % 2 == 0);
        break;
    }
    case FAULTS:
        break;
    }
}

static bool is_sound(int node)
{
    return world_is_up(world, node) && !world_is_frozen(world, node) && !world_is_cut(world, node);
}

// In half of the episodes, all other nodes start again just after the fault, so that none of them
// knows the leader's lease.
static void play_episode(void)
{
    int count = world_count(world), victim = running() >= 0 ? running() : draw(count);
    inject((enum fault)draw(FAULTS), victim);
    bool restarts_others = draw(2) == 0;
    for (int i = 0; i < count && restarts_others; i++) {
        if (i != victim && is_sound(i)) {
            world_kill(world, i);
            world_start(world, i);
        }
    }
    run_for(draw_span_ns());

    int second = draw(count);
    if (is_sound(second) && draw(2) == 0) {
        inject((enum fault)draw(FAULTS), second);
        run_for(draw_span_ns());
    }
    for (int i = 0; i < count; i++) {
        repair(i);
        run_for(draw_span_ns() / 8);
    }
}

CASE("random faults");

TEST(job_never_runs_twice_and_always_returns)
{
    static const int leases_s[] = {3, 10, 10, 23}, keepalives_s[] = {5, 120, 120};
    const char *seeds = getenv("SEEDS");
    uint64_t worlds = seeds != NULL ? strtoull(seeds, NULL, 10) : WORLDS;
    int starts = 0;
    for (uint64_t seed = 1; seed <= worlds; seed++) {
        struct plan plan = line;
        plan.lease_s = leases_s[seed % 4];
        plan.keepalive_s = keepalives_s[seed % 3];
        open_world(&plan, seed, 2 + (int)(seed % 5) / 2);
        for (int i = 0; i < world_count(world); i++) {
            world_start(world, i);
        }
        for (int i = 0; i < FAULTS_PER_WORLD; i++) {
            run_for(draw(2) == 0 ? draw_span_ns() : 20 * NS_PER_S);
            play_episode();
        }

        run_for(plan.lease_s * NS_PER_S + 6 * GAP_NS);
        ck_assert_msg(running() >= 0, "seed %" PRIu64 ": no command runs", seed);
        starts += trial.starts;
        if (seed < worlds) {
            close_world();
        }
    }
    ck_assert_int_gt(starts, (int)worlds * FAULTS_PER_WORLD / 4);
}
