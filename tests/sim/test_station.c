// SPDX-License-Identifier: MIT
// The rules of a station, alone and in random fleets on one broker. The agent and every stand-in
// run a real engine. STATION_WORLDS sets the number of fleets.

#include "base/util/hash.h"
#include "base/util/time_units.h"
#include "core/engine.h"
#include "harness/test.h"
#include "lib/station/rules/station_rules.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CYCLE_NS (10 * NS_PER_S)
#define GAP_NS (1500 * NS_PER_MS)
#define TICK_NS (25 * NS_PER_MS)
#define KEEPALIVE_NS (120 * NS_PER_S)

enum { AGENT = 0, ENGINES_MAX = 200, PACKETS_MAX = 1024, TABLE_SIZE = 512 };

struct host {
    char name[16];
    struct station_rules rules;
    struct engine *engine; // the agent's, or the stand-in's
    int64_t due_ns, connect_ns, ack_ns, asked_ns;
    bool is_dead, is_cut_off;
    struct station_actions last_report;
    int reports, losses, returns, reconnects;
};

struct packet {
    int64_t at_ns;
    const struct host *sender;
    struct message message;
};

static struct fleet {
    uint64_t random;
    int64_t now_ns, latency_ns;
    bool refuses_members;
    int count, step_ins, engine_count;
    struct host *hosts;
    void *engines[ENGINES_MAX]; // kept to the end, because packets borrow names from them
    unsigned sent, delivered;
    struct packet packets[PACKETS_MAX];
} fleet;

static uint32_t draw(void *unused)
{
    (void)unused;
    fleet.random += SPLITMIX_GAMMA;
    return (uint32_t)(splitmix_mix(fleet.random) >> 32);
}

// --- Hosts ---------------------------------------------------------------------------------------

// Returns whether the engine has seen another node's turn.
static bool step_engine(struct host *host, struct input input)
{
    static struct effects effects;
    bool has_seen_turn = false;
    input.now_ns = fleet.now_ns;
    engine_step(host->engine, &input, &effects);
    for (uint32_t i = 0; i < effects.count; i++) {
        const struct effect *effect = &effects.items[i];
        has_seen_turn |= effect->type == EFFECT_EVENT && effect->event.type == EVENT_PING;
        if (effect->type == EFFECT_SEND) {
            ck_assert_uint_lt(fleet.sent - fleet.delivered, PACKETS_MAX - 1);
            fleet.packets[fleet.sent++ % PACKETS_MAX] =
                (struct packet){fleet.now_ns + fleet.latency_ns, host, effect->send};
        }
    }
    return has_seen_turn;
}

static void start_engine(struct host *host)
{
    static const uint8_t zero = 0;
    const struct engine_config config = {.name = name_of(host->name),
                                         .nonce = 1 + (uint64_t)draw(NULL),
                                         .params = params_default,
                                         .enabled = true,
                                         .value = {&zero, 1},
                                         .capacity = TABLE_SIZE,
                                         .get_random = draw};
    ck_assert_msg(fleet.engine_count < ENGINES_MAX, "a crowd has stepped in");
    void *memory = fleet.engines[fleet.engine_count++] = malloc(engine_bytes(TABLE_SIZE));
    host->engine = engine_init(memory, &config);
    step_engine(host, (struct input){.type = INPUT_LINK_UP});
}

static void stop_engine(struct host *host)
{
    if (host->engine != NULL) {
        step_engine(host, (struct input){.type = INPUT_STOP});
    }
    host->engine = NULL;
    host->connect_ns = NEVER;
}

static void give(struct host *host, struct station_input input)
{
    if (host == &fleet.hosts[AGENT]) {
        return;
    }
    input.now_ns = fleet.now_ns;
    input.random = draw(NULL);
    const struct station_actions actions = station_rules_step(&host->rules, &input);
    host->due_ns = station_rules_deadline_ns(&host->rules);
    host->losses += actions.beacons_lost;
    host->returns += actions.beacons_back;
    host->reconnects += actions.reconnect;
    if (actions.report != REPORT_NONE) {
        host->reports++;
        host->last_report = actions;
    }
    if (actions.request_ack && !host->is_cut_off) {
        host->asked_ns = fleet.now_ns;
        host->ack_ns = fleet.now_ns + fleet.latency_ns;
    }
    if (actions.step_back != NULL) {
        stop_engine(host);
    }
    if (actions.step_in) {
        fleet.step_ins++;
        host->connect_ns = fleet.now_ns + 3 * fleet.latency_ns; // TCP, CONNECT and SUBSCRIBE
    }
}

static void run_engine(struct host *host, struct input input)
{
    if (step_engine(host, input)) {
        give(host, (struct station_input){.type = STATION_STAND_IN_RELIEVED});
    }
}

static void deliver(struct host *host, const struct packet *packet)
{
    if (host->is_dead || host->is_cut_off) {
        return;
    }
    bool is_beacon = packet->message.type == MESSAGE_PING;
    give(host, (struct station_input){.type = is_beacon ? STATION_BEACON : STATION_PACKET});
    if (host->engine != NULL && host != packet->sender) {
        run_engine(host, (struct input){.type = INPUT_MESSAGE, .message = &packet->message});
    }
}

static void tick(struct host *host)
{
    if (fleet.now_ns >= host->ack_ns) {
        host->ack_ns = NEVER;
        give(host, (struct station_input){.type = STATION_ACK, .sent_ns = host->asked_ns});
    }
    if (fleet.now_ns >= host->connect_ns && fleet.refuses_members) {
        give(host, (struct station_input){.type = STATION_STAND_IN_FAILED});
    } else if (fleet.now_ns >= host->connect_ns) {
        host->connect_ns = NEVER;
        start_engine(host);
        give(host, (struct station_input){.type = STATION_STAND_IN_UP});
    }
    if (fleet.now_ns >= host->due_ns) {
        give(host, (struct station_input){.type = STATION_TIMER});
    }
    if (host->engine != NULL && fleet.now_ns >= engine_deadline_ns(host->engine)) {
        run_engine(host, (struct input){.type = INPUT_TIMER});
    }
}

static bool holds_turn(const struct host *host)
{
    return host->engine != NULL && engine_tagged_until_ns(host->engine) > fleet.now_ns;
}

// --- The fleet -----------------------------------------------------------------------------------

// Returns the last host that has held the turn in that time, or NULL.
static struct host *run_for(int64_t span_ns)
{
    struct host *holder = NULL;
    for (int64_t end_ns = fleet.now_ns + span_ns; fleet.now_ns < end_ns;) {
        int holders = 0;
        fleet.now_ns += TICK_NS;
        while (fleet.delivered < fleet.sent &&
               fleet.packets[fleet.delivered % PACKETS_MAX].at_ns <= fleet.now_ns) {
            for (int i = 0; i < fleet.count; i++) {
                deliver(&fleet.hosts[i], &fleet.packets[fleet.delivered % PACKETS_MAX]);
            }
            fleet.delivered++;
        }
        for (struct host *host = fleet.hosts; host < fleet.hosts + fleet.count; host++) {
            if (!host->is_dead) {
                tick(host);
            }
            if (holds_turn(host)) {
                holder = host;
                holders++;
            }
        }
        if (holders > 1) {
            ck_abort_msg("%d nodes hold the turn", holders);
        }
    }
    return holder;
}

static int count_members(void)
{
    int members = 0;
    for (int i = 0; i < fleet.count; i++) {
        members += fleet.hosts[i].engine != NULL;
    }
    return members;
}

static void tear_down(void)
{
    for (int i = 0; i < fleet.engine_count; i++) {
        free(fleet.engines[i]);
    }
    free(fleet.hosts);
    memset(&fleet, 0, sizeof fleet);
}

// Returns the first station. The agent does not run yet.
static struct host *make_fleet(int stations)
{
    fleet.count = 1 + stations;
    fleet.now_ns = NS_PER_S;
    fleet.latency_ns = TICK_NS;
    fleet.hosts = calloc((size_t)fleet.count, sizeof *fleet.hosts);
    for (int i = 0; i < fleet.count; i++) {
        struct host *host = &fleet.hosts[i];
        snprintf(host->name, sizeof host->name, "n%d", i);
        host->due_ns = host->connect_ns = host->ack_ns = NEVER;
        give(host, (struct station_input){
                       .type = STATION_TIMING, .cycle_ns = CYCLE_NS, .gap_ns = GAP_NS});
        give(host, (struct station_input){.type = STATION_WILLING, .is_set = true});
        give(host, (struct station_input){.type = STATION_UP, .span_ns = KEEPALIVE_NS});
    }
    return &fleet.hosts[1];
}

static void give_all(struct station_input input)
{
    for (int i = 0; i < fleet.count; i++) {
        if (!fleet.hosts[i].is_dead) {
            give(&fleet.hosts[i], input);
        }
    }
}

static struct host *expect_one_holder(void)
{
    struct host *holder = run_for(6 * CYCLE_NS);
    ck_assert_msg(holder != NULL, "no station has taken the turn within six cycles");
    int step_ins = fleet.step_ins;
    ck_assert_ptr_eq(run_for(3 * CYCLE_NS), holder);
    ck_assert_int_eq(count_members(), 1);
    ck_assert_int_eq(fleet.step_ins, step_ins);
    return holder;
}

// --- The last resort -----------------------------------------------------------------------------

static int world_count(void)
{
    const char *wanted = getenv("STATION_WORLDS");
    return wanted != NULL ? (int)strtol(wanted, NULL, 10) : 50;
}

FIXTURE(.tear_down = tear_down, .timeout_s = 120);
CASE("resort: one turn holder without agents");

TEST(one_station_stands_in_for_the_agent, .loops = world_count())
{
    fleet.random = splitmix_mix((uint64_t)_i);
    make_fleet(3 << draw(NULL) % 7);
    fleet.latency_ns = TICK_NS * (1 + draw(NULL) % 16);
    struct host *agent = &fleet.hosts[AGENT];
    start_engine(agent);
    run_for(6 * CYCLE_NS + draw(NULL) % 400 * TICK_NS);
    ck_assert_int_eq(fleet.step_ins, 0);
    if (draw(NULL) % 2 == 0) {
        stop_engine(agent);
    }
    agent->engine = NULL;
    struct host *holder = expect_one_holder();
    holder->is_dead = true;
    holder->engine = NULL;
    expect_one_holder();
    give_all((struct station_input){.type = STATION_DOWN});
    ck_assert_int_eq(count_members(), 0);
    run_for(draw(NULL) % 6 * CYCLE_NS);
    give_all((struct station_input){.type = STATION_UP, .span_ns = KEEPALIVE_NS});
    holder = expect_one_holder();
    start_engine(agent);
    run_for(3 * CYCLE_NS);
    ck_assert_int_eq(count_members(), 1);
    ck_assert_ptr_eq(run_for(3 * CYCLE_NS), agent);
    ck_assert_int_eq(holder->losses, 3);
    ck_assert_int_eq(holder->returns, 3);
    ck_assert_int_eq(holder->reconnects, 0);
}

TEST(few_of_ten_thousand_step_in_even_if_enabled_together)
{
    make_fleet(10000);
    give_all((struct station_input){.type = STATION_WILLING, .is_set = false});
    run_for(6 * CYCLE_NS);
    ck_assert_int_eq(fleet.step_ins, 0);
    give_all((struct station_input){.type = STATION_WILLING, .is_set = true});
    ck_assert_ptr_nonnull(run_for(3 * CYCLE_NS));
    ck_assert_int_le(fleet.step_ins, 3);
}

TEST(disabled_or_unhealthy_station_steps_back, .loops = 2)
{
    struct host *station = make_fleet(1);
    expect_one_holder();
    give(station, (struct station_input){.type = _i == 0 ? STATION_WILLING : STATION_HEALTHY});
    ck_assert_ptr_null(run_for(10 * CYCLE_NS));
    ck_assert_int_eq(station->last_report.report, _i == 0 ? REPORT_HERE : REPORT_UNHEALTHY);
}

TEST(station_without_an_acknowledgement_reconnects)
{
    struct host *station = make_fleet(1);
    station->is_cut_off = true;
    run_for(3 * CYCLE_NS);
    give(station, (struct station_input){.type = STATION_ACK, .sent_ns = NS_PER_S}); // an old one
    run_for(4 * CYCLE_NS);
    ck_assert_int_eq(station->reconnects, 1);
    ck_assert_int_eq(fleet.step_ins, 0);
}

TEST(refused_station_tries_every_quarter_of_an_hour)
{
    make_fleet(1);
    fleet.refuses_members = true;
    run_for(3600 * NS_PER_S);
    fleet.step_ins = 0;
    run_for(3600 * NS_PER_S);
    ck_assert(fleet.step_ins == 3 || fleet.step_ins == 4);
}

// --- Reports -------------------------------------------------------------------------------------

CASE("reports: what a station says");

static void expect_report(const struct host *station, int count, enum station_report report,
                          int64_t for_s)
{
    ck_assert_int_eq(station->reports, count);
    ck_assert_int_eq(station->last_report.report, report);
    ck_assert_int_eq(station->last_report.for_s, for_s);
}

TEST(station_reports_only_while_it_is_healthy, .loops = 2)
{
    struct host *station = make_fleet(1);
    start_engine(&fleet.hosts[AGENT]);
    run_for(220 * NS_PER_S); // the second report comes within 110 s
    expect_report(station, 3, REPORT_HERE, 110);
    give(station, (struct station_input){.type = STATION_HEALTHY, .is_set = false});
    run_for(_i * KEEPALIVE_NS);
    expect_report(station, 4, REPORT_UNHEALTHY, 0);
    give(station, (struct station_input){.type = STATION_HEALTHY, .is_set = true});
    expect_report(station, 5, REPORT_HERE, 110);
    give(station, (struct station_input){.type = STATION_STOP});
    expect_report(station, 6, REPORT_LEFT, 0);
}

TEST(absence_replaces_left_until_it_ends)
{
    const struct station_input away = {.type = STATION_AWAY, .span_ns = 600 * NS_PER_S};
    struct host *station = make_fleet(1);
    start_engine(&fleet.hosts[AGENT]);
    give(station, away);
    run_for(500 * NS_PER_S);
    expect_report(station, 2, REPORT_ASLEEP, 600);
    run_for(99 * NS_PER_S);
    expect_report(station, 3, REPORT_HERE, 110);
    give(station, away);
    give(station, (struct station_input){.type = STATION_AWAY});
    expect_report(station, 5, REPORT_HERE, 110);
    give(station, away);
    give(station, (struct station_input){.type = STATION_STOP});
    expect_report(station, 6, REPORT_ASLEEP, 600);
}

// Returns a station that has not connected yet, with the settings in `rules`.
static struct host *make_quiet(struct station_rules rules)
{
    struct host *station = make_fleet(1);
    station->rules = rules;
    station->rules.is_quiet = true;
    station->reports = 0;
    give(station,
         (struct station_input){.type = STATION_WILLING, .is_set = true, .alive_ns = fleet.now_ns});
    return station;
}

static void reconnect(struct host *station)
{
    give(station, (struct station_input){.type = STATION_DOWN});
    give(station, (struct station_input){.type = STATION_UP, .span_ns = KEEPALIVE_NS});
}

TEST(quiet_station_only_reports)
{
    struct host *station = make_quiet((struct station_rules){.report_every_ns = 1200 * NS_PER_S});
    reconnect(station);
    run_for(3600 * NS_PER_S);
    expect_report(station, 4, REPORT_HERE, 1200);
    ck_assert_int_eq(station->losses + station->reconnects + fleet.step_ins, 0);
}

TEST(fleet_that_connects_together_spreads_its_reports)
{
    enum { STATIONS = 220, FOR_S = 110 };
    make_fleet(STATIONS);
    start_engine(&fleet.hosts[AGENT]);
    int total = STATIONS;
    for (int second = 0; second < 2 * FOR_S; second++) {
        int before = total;
        run_for(NS_PER_S);
        total = 0;
        for (int i = 0; i < fleet.count; i++) {
            total += fleet.hosts[i].reports;
        }
        ck_assert_int_le(total - before, 5 * STATIONS / FOR_S);
    }
    ck_assert_int_eq(total, (intmax_t)3 * STATIONS);
}

TEST(hung_program_is_unhealthy_until_its_next_heartbeat)
{
    struct host *station = make_quiet((struct station_rules){.alive_within_ns = 60 * NS_PER_S});
    reconnect(station);
    run_for(60 * NS_PER_S - TICK_NS);
    ck_assert_int_eq(station->last_report.report, REPORT_HERE);
    station->reports = 0;
    run_for(TICK_NS);
    expect_report(station, 1, REPORT_UNHEALTHY, 0);
    give(station, (struct station_input){.type = STATION_HEALTHY, .is_set = true});
    reconnect(station);
    run_for(600 * NS_PER_S);
    expect_report(station, 1, REPORT_UNHEALTHY, 0);
    give(station, (struct station_input){.type = STATION_TIMER, .alive_ns = fleet.now_ns});
    expect_report(station, 2, REPORT_HERE, 110);
    give(station, (struct station_input){.type = STATION_AWAY, .span_ns = 600 * NS_PER_S});
    run_for(500 * NS_PER_S);
    expect_report(station, 3, REPORT_ASLEEP, 600);
    run_for(160 * NS_PER_S);
    ck_assert_int_eq(station->last_report.report, REPORT_UNHEALTHY);
}

TEST(sleep_is_repeated_until_it_is_acknowledged)
{
    struct host *station = make_quiet((struct station_rules){0});
    give(station, (struct station_input){.type = STATION_AWAY, .span_ns = 600 * NS_PER_S});
    reconnect(station);
    expect_report(station, 1, REPORT_ASLEEP, 600);
    run_for(10 * NS_PER_S);
    reconnect(station);
    expect_report(station, 2, REPORT_ASLEEP, 590);
    give(station, (struct station_input){.type = STATION_ACK, .sent_ns = fleet.now_ns - 1});
    ck_assert(station_rules_is_sleep_unacked(&station->rules, fleet.now_ns));
    give(station, (struct station_input){.type = STATION_ACK, .sent_ns = fleet.now_ns});
    ck_assert(!station_rules_is_sleep_unacked(&station->rules, fleet.now_ns));
    reconnect(station); // it has woken early
    expect_report(station, 3, REPORT_HERE, 110);
    give(station, (struct station_input){.type = STATION_STOPPING});
    expect_report(station, 4, REPORT_ASLEEP, 590);
    ck_assert(station_rules_is_sleep_unacked(&station->rules, fleet.now_ns));
}
