// SPDX-License-Identifier: MIT
// Single rules for the rows of members (T1 to T9), with a few agents on an ideal channel.
// tests/sim/test_topic.c has the random worlds.

#include "base/util/time_units.h"
#include "harness/test.h"
#include "presence/members/member_register.h"
#include "presence/members/member_row.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

enum { AGENTS = 3, NAMES = 8, TELLS_MAX = 64, TELL_BYTES = 300, TICKS_PER_GAP = 32 };
enum { TIMEOUT_GAPS = 10, HOUR_GAPS = 3600 };
#define GAP_NS NS_PER_S
#define EPOCH_MS INT64_C(1798581600000)

static const char *const names[AGENTS] = {"a", "b", "c"};

static struct agent {
    bool is_running, is_cut, is_deaf;
    int tells;
    struct register_entry memory[NAMES + 1];
    struct member_register members;
} agents[AGENTS];
static struct agent *const a = &agents[0], *const b = &agents[1], *const c = &agents[2];

static struct {
    int64_t now_ns, clock_error_ms;
    int count;
    struct {
        struct agent *sender;
        struct member_tell tell;
    } tells[TELLS_MAX];
    char topic[256]; // for each event its publisher, + or -, the member and a space
} world;

static void ignore_change(void *context, const struct change *change)
{
    (void)context;
    (void)change;
}

static void ignore(void *context)
{
    (void)context;
}

static void ignore_entry(void *context, struct register_entry *entry)
{
    (void)context;
    (void)entry;
}

static void tell(void *context, const uint8_t *message, size_t len)
{
    struct agent *agent = context;
    struct member_tell copy = {.len = len};
    ck_assert(len <= TELL_BYTES && world.count < TELLS_MAX);
    memcpy(copy.bytes, message, len);
    agent->tells++;
    if (!agent->is_cut) {
        world.tells[world.count].sender = agent;
        world.tells[world.count++].tell = copy;
    }
}

static void publish(void *context, const struct change *change)
{
    const struct agent *agent = context;
    const char event[] = {agent->members.facts.self[0], change->is_join ? '+' : '-',
                          change->member[0], ' ', '\0'};
    if (!agent->members.facts.has_failed) {
        strncat(world.topic, event, sizeof world.topic - strlen(world.topic) - 1);
    }
}

static void step(struct agent *agent, struct member_input input)
{
    struct member_facts *facts = &agent->members.facts;
    facts->now = (struct register_time){world.now_ns, EPOCH_MS + world.now_ns / NS_PER_MS};
    facts->now.ms += world.clock_error_ms;
    facts->acked_request_ns = world.now_ns;
    member_register_step(&agent->members, &input);
}

static void receive(struct agent *agent, const char *sender, const uint8_t *message, size_t len)
{
    step(agent, (struct member_input){MEMBER_INPUT_TELL, sender, .message = message, .len = len});
}

// Those that run.
#define FOR_AGENTS(each)                                                     \
    for (struct agent * (each) = agents; (each) < agents + AGENTS; (each)++) \
        if ((each)->is_running)

static void deliver(void)
{
    for (int i = 0; i < world.count; i++) {
        FOR_AGENTS (agent) {
            if (agent != world.tells[i].sender && !agent->is_cut && !agent->is_deaf) {
                receive(agent, world.tells[i].sender->members.facts.self, world.tells[i].tell.bytes,
                        world.tells[i].tell.len);
            }
        }
    }
    world.count = 0;
}

static void run(int gaps)
{
    const int ticks = gaps > 100 ? 1 : TICKS_PER_GAP;
    for (int i = 0; i < gaps * ticks; i++) {
        world.now_ns += GAP_NS / ticks;
        FOR_AGENTS (agent) {
            FOR_ENTRIES (entry, &agent->members.names) {
                step(agent, (struct member_input){MEMBER_INPUT_STATUS, entry->name,
                                                  .heard_ns = world.now_ns});
            }
            step(agent, (struct member_input){.type = MEMBER_INPUT_TIMER});
            deliver();
        }
    }
}

static void see(struct agent *agent, const char *name, enum name_reason reason)
{
    const bool is_join = reason == NAME_NEW;
    step(agent, (struct member_input){is_join ? MEMBER_INPUT_JOIN : MEMBER_INPUT_LEAVE, name,
                                      .reason = reason});
}

static void show(const char *name, enum name_reason reason)
{
    FOR_AGENTS (agent) {
        if (!agent->is_cut) {
            see(agent, name, reason);
        }
    }
}

static void start(struct agent *agent, bool has_topic)
{
    static const struct register_ops register_ops = {.drop = ignore_entry};
    static const struct member_register_ops ops = {ignore_change, ignore, tell, publish};
    memset(agent, 0, sizeof *agent);
    agent->is_running = true;
    agent->members.ops = &ops;
    agent->members.seed = (uint64_t)(world.now_ns + (agent - agents));
    agent->members.facts = (struct member_facts){.gap_ns = GAP_NS,
                                                 .self = names[agent - agents],
                                                 .members = AGENTS,
                                                 .tell_max = TELL_BYTES,
                                                 .is_linked = true,
                                                 .is_ordered = true,
                                                 .is_stored = true,
                                                 .has_topic = has_topic,
                                                 .is_connected = true,
                                                 .is_acked = true,
                                                 .timeout_ns = TIMEOUT_GAPS * GAP_NS,
                                                 .forget_ns = REGISTER_NEVER};
    register_init(&agent->members.names, agent->memory, NAMES, 0, &register_ops, agent);
    show(agent->members.facts.self, NAME_NEW);
    FOR_AGENTS (other) {
        see(agent, other->members.facts.self, NAME_NEW);
    }
}

static void set_up(void)
{
    memset(agents, 0, sizeof agents);
    memset(&world, 0, sizeof world);
    world.now_ns = NS_PER_MINUTE;
}

// Starts a, b and the program x, and lets them settle.
static void start_pair(bool a_has_topic, bool b_has_topic)
{
    start(a, a_has_topic);
    start(b, b_has_topic);
    show("x", NAME_NEW);
    run(2 * TIMEOUT_GAPS);
    world.topic[0] = '\0';
}

static const struct register_row *row_of(const struct agent *agent, const char *name)
{
    const struct register_entry *entry = register_find(&agent->members.names, name);
    ck_assert_ptr_nonnull(entry);
    return &entry->row;
}

static void reconnect(struct agent *agent)
{
    agent->is_cut = agent->is_deaf = agent->members.facts.is_linked = false;
    step(agent, (struct member_input){.type = MEMBER_INPUT_OUTAGE});
    agent->members.facts.is_linked = true;
    step(agent, (struct member_input){.type = MEMBER_INPUT_OUTAGE});
}

// --- T1: the state -------------------------------------------------------------------------------

FIXTURE(.set_up = set_up, .timeout_s = TEST_NO_TIMEOUT);
CASE("T1: expiry");

TEST(expiry_does_not_hide_an_orderly_end_or_a_removal, .loops = 2)
{
    start_pair(false, false);
    b->is_cut = true;
    show("x", NAME_LEFT);
    if (_i == 1) {
        step(a, (struct member_input){.type = MEMBER_INPUT_FORGET, .name = "x"});
    }
    run(1);
    see(b, "x", NAME_EXPIRED);
    run(5);
    ck_assert_int_eq(row_of(b, "x")->reason, NAME_EXPIRED);
    reconnect(b);
    run(5);
    FOR_AGENTS (agent) {
        ck_assert_int_eq(row_of(agent, "x")->reason, NAME_LEFT);
        ck_assert_int_eq(row_of(agent, "x")->state, _i == 1 ? NAME_FORGOTTEN : NAME_OFFLINE);
    }
}

static const struct {
    int64_t expired_serial, seen_ms; // those of the expiry
    enum name_reason reason;
} expiries[] = {{1, 6000, NAME_LEFT}, {1, 6001, NAME_EXPIRED}, {5000, 5000, NAME_EXPIRED}};

TEST(orderly_end_does_not_explain_a_later_absence, .loops = sizeof expiries / sizeof *expiries)
{
    const struct register_row rows[] = {
        {.serial = 5000, .since_ms = 5000, .state = NAME_OFFLINE, .reason = NAME_LEFT},
        {9000, expiries[_i].expired_serial, .seen_ms = expiries[_i].seen_ms, .state = NAME_OFFLINE,
         .reason = NAME_EXPIRED}};
    for (int own = 0; own < 2; own++) {
        const struct register_row row = member_row_merge(&rows[own], &rows[!own], GAP_NS);
        ck_assert_int_eq(row.reason, expiries[_i].reason);
        ck_assert_int_eq(row.serial > rows[1].serial, row.reason == NAME_LEFT);
    }
}

CASE("T1: farewell");

TEST(farewell_corrects_the_reason_of_an_agent_that_has_missed_it, .loops = 2)
{
    start_pair(true, true);
    see(a, "x", NAME_LOST);
    if (_i == 1) {
        see(b, "x", NAME_LOST);
        run(3);
    }
    see(b, "x", NAME_LEFT);
    run(3);
    ck_assert_str_eq(world.topic, "a-x ");
    ck_assert_int_eq(row_of(a, "x")->reason, NAME_LEFT);
}

CASE("T1: isolated");

TEST(isolated_agent_without_a_topic_causes_no_event)
{
    start_pair(false, true);
    const int64_t since_ms = row_of(b, "x")->since_ms;
    a->is_cut = true;
    see(a, "x", NAME_EXPIRED);
    run(10);
    reconnect(a);
    run(5);
    ck_assert_int_eq(row_of(b, "x")->state, NAME_ONLINE);
    see(a, "x", NAME_NEW);
    run(3 * TIMEOUT_GAPS);
    ck_assert_str_eq(world.topic, "");
    ck_assert_int_eq(row_of(b, "x")->since_ms, since_ms);
}

CASE("T1: sleep");

enum { SLEEP_GAPS = 100 };

// Returns x's row with that state, which begins now.
static struct register_row x_becomes(enum name_state state)
{
    struct register_row row = *row_of(a, "x");
    row.state = state;
    row.since_ms = row.seen_ms = EPOCH_MS + world.now_ns / NS_PER_MS;
    row.for_s = state == NAME_ASLEEP ? SLEEP_GAPS : 0;
    return row;
}

// The new engine does not know x, so the agent has only that row from its files.
static void restart_with_x(struct agent *agent, struct register_row row)
{
    start(agent, true);
    register_restore(&agent->members.names, "x", &row, agent->members.facts.now);
    reconnect(agent);
}

// Checks that x gets its leave after that time, give or take a gap.
static void expect_leave_of_x(int gaps)
{
    run(gaps - 1);
    ck_assert_ptr_null(strstr(world.topic, "-x"));
    run(2);
    ck_assert_ptr_nonnull(strstr(world.topic, "-x"));
}

TEST(restart_does_not_lengthen_a_sleep)
{
    start_pair(true, true);
    const struct register_row asleep = x_becomes(NAME_ASLEEP);
    b->is_running = false;
    world.now_ns += SLEEP_GAPS / 2 * GAP_NS;
    restart_with_x(a, asleep);
    expect_leave_of_x(SLEEP_GAPS / 2 + TIMEOUT_GAPS);
}

TEST(sleep_counts_again_if_it_has_ended_unseen_or_the_clock_is_set_back, .loops = 2)
{
    start_pair(true, true);
    struct register_row asleep = x_becomes(NAME_ASLEEP);
    asleep.seen_ms += (_i == 0 ? -1 : 1) * 2 * SLEEP_GAPS * MS_PER_S;
    b->is_running = false;
    restart_with_x(a, asleep);
    run(SLEEP_GAPS / 2);
    expect_leave_of_x(SLEEP_GAPS / 2 + TIMEOUT_GAPS);
}

TEST(clock_that_is_ahead_at_the_start_does_not_shorten_a_sleep)
{
    start_pair(true, true);
    const struct register_row asleep = x_becomes(NAME_ASLEEP);
    b->is_running = false;
    world.clock_error_ms = SLEEP_GAPS / 2 * MS_PER_S;
    restart_with_x(a, asleep);
    run(1);
    world.clock_error_ms = 0;
    expect_leave_of_x(SLEEP_GAPS - 1 + TIMEOUT_GAPS);
}

// The agent with the sleep starts first, or last.
TEST(agent_learns_of_a_sleep_from_the_files_of_another, .loops = 2)
{
    start_pair(true, true);
    const struct register_row awake = x_becomes(NAME_ONLINE);
    run(1);
    const struct register_row asleep = x_becomes(NAME_ASLEEP);
    a->is_running = b->is_running = false;
    restart_with_x(_i == 0 ? b : a, _i == 0 ? asleep : awake);
    run(3);
    restart_with_x(_i == 0 ? a : b, _i == 0 ? awake : asleep);
    run(SLEEP_GAPS / 2 - 3);
    ck_assert_int_eq(row_of(a, "x")->state, NAME_ASLEEP);
    expect_leave_of_x(SLEEP_GAPS / 2 + TIMEOUT_GAPS);
}

TEST(copy_without_the_sleep_does_not_replace_the_row_with_it)
{
    start_pair(true, true);
    const struct register_row awake = x_becomes(NAME_ONLINE);
    run(1);
    restart_with_x(b, x_becomes(NAME_ASLEEP));
    run(3);
    restart_with_x(a, awake);
    register_mark_pending(&a->members.names, register_find(&a->members.names, "x"), PENDING_SHARE);
    a->members.exchange.share_ns = a->members.exchange.digest_ns; // just after its request
    run(3);
    ck_assert_int_eq(row_of(a, "x")->state, NAME_ASLEEP);
}

// x has changed its `leave-after` while a was stopped. Only b has read the announcement.
static void miss_leave_after(int old_gaps, int new_gaps)
{
    start_pair(true, true);
    struct register_row stored = x_becomes(NAME_ONLINE);
    row_set_leave_after(&stored, old_gaps * MS_PER_S);
    a->is_running = false;
    member_register_set_leave_after(&b->members, register_find(&b->members.names, "x"),
                                    new_gaps * MS_PER_S);
    show("x", NAME_LOST);
    restart_with_x(a, stored);
}

TEST(agent_learns_a_leave_after_that_its_files_lack, .loops = 2)
{
    miss_leave_after(_i == 0 ? -1 : 0, SLEEP_GAPS);
    run(SLEEP_GAPS);
    expect_leave_of_x(3); // b's wait for a, which has begun to count later
}

TEST(copy_with_an_old_leave_after_does_not_replace_the_row)
{
    miss_leave_after(0, SLEEP_GAPS);
    register_mark_pending(&a->members.names, register_find(&a->members.names, "x"), PENDING_SHARE);
    a->members.exchange.share_ns = a->members.exchange.digest_ns; // just after its request
    run(3);
    ck_assert_int_eq(row_of(a, "x")->leave_after_ms, SLEEP_GAPS * MS_PER_S);
    ck_assert_int_eq(row_of(b, "x")->leave_after_ms, SLEEP_GAPS * MS_PER_S);
}

TEST(shorter_leave_after_of_another_row_shortens_the_wait)
{
    miss_leave_after(SLEEP_GAPS, TIMEOUT_GAPS);
    run(3);
    b->is_running = false;
    expect_leave_of_x(2 * TIMEOUT_GAPS - 3);
}

// An agent of an earlier release has no such value.
TEST(rows_that_differ_only_in_leave_after_cause_no_messages)
{
    start_pair(true, true);
    member_register_set_leave_after(&b->members, register_find(&b->members.names, "x"), 1);
    reconnect(a);
    run(2 * TIMEOUT_GAPS);
    a->tells = b->tells = 0;
    run(HOUR_GAPS / 2);
    ck_assert_int_eq(a->tells + b->tells, 0);
    ck_assert_str_eq(world.topic, "");
}

// The waking is in the observation, or after a crash only in the row.
TEST(old_sleep_hides_no_death, .loops = 2)
{
    start_pair(true, true);
    const struct register_row before = *row_of(a, "x"), asleep = x_becomes(NAME_ASLEEP);
    run(1);
    const struct register_row awake = x_becomes(NAME_ONLINE);
    restart_with_x(a, _i == 0 ? before : awake);
    register_find(&a->members.names, "x")->observed.seen_ms = _i == 0 ? awake.seen_ms : 0;
    restart_with_x(b, asleep);
    expect_leave_of_x(TIMEOUT_GAPS);
}

CASE("T1: dropped");

TEST(name_that_one_agent_drops_stays_on_another)
{
    start_pair(true, true);
    a->members.facts.forget_ns = 5 * GAP_NS;
    show("x", NAME_LOST);
    run(10);
    reconnect(b);
    run(10);
    ck_assert_int_eq(row_of(a, "x")->state, NAME_FORGOTTEN);
    ck_assert_int_eq(row_of(b, "x")->state, NAME_OFFLINE);
}

// --- T2 and T3: the end of the topic -------------------------------------------------------------

CASE("T2: later");

TEST(later_event_wins_and_an_overlap_raises_a_doubt, .loops = 2)
{
    const struct register_row join = {
        .topic = {.made_ms = 100, .acked_ms = _i == 0 ? 199 : 200, .count = 9, .is_join = true}};
    const struct register_row leave = {.topic = {.made_ms = 200, .acked_ms = 210, .count = 2}};
    const struct register_row one = member_row_merge(&join, &leave, GAP_NS);
    const struct register_row other = member_row_merge(&leave, &join, GAP_NS);
    ck_assert(member_row_hash(&one) == member_row_hash(&other));
    ck_assert(!one.topic.is_join && one.topic.count == 9);
    ck_assert_int_eq(one.topic.is_doubted, _i == 1);
    // A clock that is behind still makes a later event.
    ck_assert_int_gt(topic_next_ms(&one.topic, 1), 210);
}

static const struct {
    struct event_claim one, other, merged;
} claims[] = {
    {{.id = 1, 10}, {.id = 2, 9}, {.id = 2, 9}},
    {{.id = 1, 10, .sent_ms = 11}, {.id = 2, 12}, {.id = 1, 10, .sent_ms = 11}},
    {{.id = 1, 10, .sent_ms = 12}, {.id = 2, 9, .sent_ms = 11}, {.id = 2, 9, .sent_ms = 11}},
    {{.id = 1, 10}, {.id = 1, 9, .sent_ms = 11}, {.id = 1, 10, .sent_ms = 11}},
};

TEST(published_claim_wins_and_then_the_higher_id, .loops = sizeof claims / sizeof *claims)
{
    const struct register_row rows[] = {{.topic.claim = claims[_i].one},
                                        {.topic.claim = claims[_i].other}};
    const struct event_claim merged = claims[_i].merged;
    for (int own = 0; own < 2; own++) {
        const struct topic_end topic = member_row_merge(&rows[own], &rows[!own], GAP_NS).topic;
        ck_assert(topic.claim.id == merged.id && topic.claim.made_ms == merged.made_ms);
        ck_assert_int_eq(topic.claim.sent_ms, merged.sent_ms);
        ck_assert_int_gt(topic_next_ms(&topic, 1), MAX(merged.made_ms, merged.sent_ms));
    }
}

// --- T4 and T7: ranks ----------------------------------------------------------------------------

CASE("T4: start");

TEST(agents_that_start_together_know_their_ranks)
{
    start(b, true);
    world.now_ns += GAP_NS / 8;
    start(a, true);
    run(5);
    ck_assert_str_eq(world.topic, "a+a a+b ");
}

CASE("T4: failure");

TEST(agent_whose_event_fails_ranks_last)
{
    start_pair(true, true);
    a->members.facts.has_failed = true;
    show("x", NAME_LOST);
    run(1);
    ck_assert_str_eq(world.topic, "b-x ");
    a->members.facts.has_failed = false;
    show("x", NAME_NEW);
    run(1);
    ck_assert_str_eq(world.topic, "b-x b+x ");
}

CASE("T7: stop");

TEST(newcomer_repeats_nothing_of_an_agent_that_stops)
{
    start(a, true);
    run(5);
    start(b, true);
    for (int i = 0; i < 2; i++) {
        step(a, (struct member_input){.type = MEMBER_INPUT_TIMER});
    }
    member_register_set_actord(&a->members, register_find(&a->members.names, "b"), true);
    step(a, (struct member_input){.type = MEMBER_INPUT_STOP});
    deliver();
    a->is_running = false;
    see(b, "a", NAME_LEFT);
    run(3 * TIMEOUT_GAPS);
    ck_assert_str_eq(world.topic, "a+a a+b a-a ");
}

// --- T5 and T6: lost rows ------------------------------------------------------------------------

CASE("T5: count");

TEST(count_stands_for_events_whose_rows_were_lost)
{
    start_pair(true, true);
    b->is_deaf = true;
    show("x", NAME_LEFT);
    show("x", NAME_NEW);
    run(1);
    b->is_deaf = false;
    show("x", NAME_LEFT);
    run(2 * TIMEOUT_GAPS);
    ck_assert_str_eq(world.topic, "a-x a+x a-x ");
}

TEST(completed_claim_covers_only_its_own_change_whatever_the_count)
{
    start_pair(true, true);
    show("x", NAME_LEFT);
    run(1);
    register_find(&a->members.names, "x")->row.topic.count +=
        2; // as if b had started without files
    see(b, "x", NAME_NEW);
    see(b, "x", NAME_LEFT);
    run(TIMEOUT_GAPS - 1);
    ck_assert_str_eq(world.topic, "a-x a+x a-x ");
}

CASE("T6: loser");

TEST(claim_of_a_published_event_gets_the_row)
{
    start_pair(true, true);
    b->is_deaf = true;
    show("x", NAME_LEFT);
    run(1);
    b->is_deaf = false;
    run(2 * TIMEOUT_GAPS);
    ck_assert_str_eq(world.topic, "a-x ");
}

CASE("T6: copy");

TEST(newcomer_gets_confirmed_rows_although_the_first_agent_has_none)
{
    start_pair(true, true);
    a->members.facts.is_stored = false;
    reconnect(a);
    run(2 * TIMEOUT_GAPS);
    start(c, true);
    see(c, "x", NAME_NEW);
    run(2 * TIMEOUT_GAPS);
    ck_assert_str_eq(world.topic, "a+c ");
}

CASE("T6: digest");

TEST(digest_repairs_a_lost_removal_and_then_becomes_rare)
{
    start_pair(false, false);
    a->members.facts.is_ordered = b->members.facts.is_ordered = false;
    show("x", NAME_LOST);
    run(1);
    b->is_deaf = true;
    step(a, (struct member_input){.type = MEMBER_INPUT_FORGET, .name = "x"});
    run(1);
    b->is_deaf = false;
    run(5);
    ck_assert_int_eq(row_of(b, "x")->state, NAME_FORGOTTEN);
    run(3 * HOUR_GAPS);
    const int before = a->tells + b->tells;
    run(5 * HOUR_GAPS);
    ck_assert_int_eq(a->tells + b->tells - before, 5);
}

CASE("T6: new");

TEST(new_agent_gets_the_missing_but_no_program_that_has_ended_long_ago)
{
    start_pair(true, true);
    show("y", NAME_NEW);
    show("x", NAME_LOST);
    show("y", NAME_LEFT);
    run(2 * HOUR_GAPS);
    start(c, true);
    run(3);
    ck_assert_int_eq(row_of(c, "x")->reason, NAME_LOST);
    ck_assert_int_gt(world.now_ns - register_find(&c->members.names, "x")->ended_ns,
                     HOUR_GAPS * GAP_NS);
    ck_assert_ptr_null(register_find(&c->members.names, "y"));
}

CASE("T6: malformed");

TEST(malformed_row_is_refused)
{
    struct wire_row wire = {.name = "x", .row = {.serial = EPOCH_MS, .state = NAME_ONLINE}}, read;
    uint8_t bytes[WIRE_ROW_MAX_BYTES + 1] = {0};
    wire.row.topic.claim = (struct event_claim){.id = UINT64_MAX, .made_ms = EPOCH_MS};
    const size_t len = member_row_encode(&wire, bytes);
    ck_assert(member_row_decode(bytes, len + 1, &read)); // as from a later release
    ck_assert(member_row_hash(&read.row) == member_row_hash(&wire.row));
    for (size_t part = 0; part < len; part++) {
        ck_assert(!member_row_decode(bytes, part, &read));
    }
    bytes[1] = '#';
    ck_assert(!member_row_decode(bytes, len, &read));
    wire.row.since_ms = REGISTER_TIME_MAX_MS;
    ck_assert(!member_row_decode(bytes, member_row_encode(&wire, bytes), &read));
}

static const struct {
    struct register_row row;
    bool is_valid;
} limits[] = {
    {{.serial = 1, .state = NAME_FORGOTTEN, .reason = NAME_UNHEALTHY}, true},
    {{.serial = 0, .state = NAME_ONLINE}, false},
    {{.serial = 1, .state = NAME_UNKNOWN}, false},
    {{.serial = 1, .state = NAME_FORGOTTEN + 1}, false},
    {{.serial = 1, .state = NAME_OFFLINE, .reason = NAME_UNHEALTHY + 1}, false},
    {{.serial = REGISTER_TIME_MAX_MS, .state = NAME_ONLINE}, false},
    {{.serial = 1, .state = NAME_ONLINE, .topic.claim = {.id = 1, .sent_ms = -1}}, false},
    {{.serial = 1, .state = NAME_ONLINE, .absences = {{1, .reason = NAME_UNHEALTHY + 1}}}, true},
    {{.serial = 1, .state = NAME_ONLINE, .absences = {{1, .missing_ms = -1}, {.left_ms = 1}}},
     true},
};

TEST(bad_number_costs_the_row_or_its_absences, .loops = sizeof limits / sizeof *limits)
{
    struct wire_row wire = {.name = "x", .row = limits[_i].row}, read = {.name = ""};
    uint8_t bytes[WIRE_ROW_MAX_BYTES];
    const size_t len = member_row_encode(&wire, bytes);
    ck_assert_int_eq(member_row_decode(bytes, len, &read), limits[_i].is_valid);
    ck_assert(read.row.absences[0].left_ms == 0 && read.row.absences[1].left_ms == 0);
}

CASE("T6: format");

// Agents of different releases exchange rows, so these bytes of release 0.12.0 must stay valid.
static const struct {
    struct wire_row wire;
    const char *hex;
} vectors[] = {
    {{"x", {EPOCH_MS, .state = NAME_ONLINE, .reason = NAME_NEW}, .is_confirmed = true},
     "01780100020000000080fec49eac340080fec49eac3480fec49eac3480fec49eac3480fec49eac34"},
    {{"pump-07",
      {EPOCH_MS, EPOCH_MS - 9000, .since_ms = EPOCH_MS - 1, .seen_ms = EPOCH_MS + 128, .for_s = 127,
       .state = NAME_OFFLINE, .reason = NAME_LOST, .traits = 0x703, .is_actord = true,
       .absences = {{EPOCH_MS - 2, .reason = NAME_LOST, .is_open = true},
                    {EPOCH_MS - 9900, EPOCH_MS - 9000, 900, .reason = NAME_LEFT}},
       .topic = {EPOCH_MS + 1, EPOCH_MS + 2, 128, .is_join = true, .is_doubted = true,
                 .claim = {UINT64_MAX - 1, EPOCH_MS + 3, EPOCH_MS + 4, .is_join = true}}},
      .age_s = 16384,
      .is_claim_fresh = true},
     "0770756d702d30370303fd03830e7f808001800180fec49eac34d849ff03800101020304"
     "feffffffffffffffff0107fe03000004d44ed8498407"},
    // A `leave-after` follows all that earlier releases read.
    {{"x",
      {EPOCH_MS, .state = NAME_ONLINE, .reason = NAME_NEW, .leave_after_ms = 128,
       .has_leave_after = true},
      .is_confirmed = true},
     "0178010082200000000080fec49eac340080fec49eac3480fec49eac3480fec49eac3480fec49eac348001"},
};

TEST(row_keeps_its_format, .loops = sizeof vectors / sizeof *vectors)
{
    struct wire_row wire = vectors[_i].wire;
    // The second pass shows that decoding has lost nothing.
    for (int pass = 0; pass < 2; pass++) {
        uint8_t bytes[WIRE_ROW_MAX_BYTES];
        char hex[2 * WIRE_ROW_MAX_BYTES + 1] = "";
        const size_t len = member_row_encode(&wire, bytes);
        for (size_t i = 0; i < len; i++) {
            snprintf(hex + 2 * i, 3, "%02x", bytes[i]);
        }
        ck_assert_str_eq(hex, vectors[_i].hex);
        memset(&wire, 0, sizeof wire);
        ck_assert(member_row_decode(bytes, len, &wire));
    }
}

// --- T8: interruptions ---------------------------------------------------------------------------

CASE("T8: witness");

TEST(joins_are_repeated_only_if_a_witness_has_vanished, .loops = 2)
{
    start_pair(true, true);
    reconnect(b);
    if (_i == 0) {
        run(3);
    }
    a->is_running = false;
    see(b, "a", NAME_EXPIRED);
    run(3 * TIMEOUT_GAPS);
    ck_assert_str_eq(world.topic, _i == 0 ? "b-a " : "b-a b+b b+x ");
}

CASE("T8: reinstalled");

TEST(reinstalled_agent_does_not_trust_the_file_of_a_returning_one)
{
    start_pair(true, true);
    b->is_cut = true;
    see(a, "b", NAME_LOST);
    run(1);
    reconnect(b);
    b->is_cut = true;
    run(1);
    b->is_cut = false;
    start(a, true);
    run(5);
    ck_assert_ptr_nonnull(strstr(world.topic, "+b"));
}

CASE("R1: return");

// a has seen x return, but cannot publish that join yet. b starts, and has not met x.
TEST(starting_agent_makes_no_leave_of_a_member_whose_join_is_unpublished)
{
    start_pair(true, true);
    const struct register_row stored = *row_of(b, "x");
    b->is_running = false;
    see(a, "x", NAME_LOST);
    run(2 * TIMEOUT_GAPS);
    ck_assert_str_eq(world.topic, "a-x ");

    a->members.facts.is_connected = false;
    see(a, "x", NAME_NEW);
    run(TIMEOUT_GAPS / 2);
    restart_with_x(b, stored);
    run(TIMEOUT_GAPS / 2);
    ck_assert(!row_of(b, "x")->topic.is_join);
    ck_assert_int_eq(register_find(&b->members.names, "x")->observed.state, NAME_ONLINE);
}

CASE("R16: members");

// The agent stops, and starts with the rows of `backup`.
static void restore(struct agent *agent, const struct agent *backup)
{
    start(agent, true);
    for (uint32_t i = 0; i < backup->members.names.used; i++) {
        const struct register_entry *entry = &backup->memory[i];
        register_restore(&agent->members.names, entry->name, &entry->row, agent->members.facts.now);
    }
    agent->members.is_restored = true;
    member_register_resume(&agent->members);
    see(agent, agent->members.facts.self, NAME_NEW);
}

// The backups lack the leave of x, and the return of y.
TEST(restored_agent_repeats_the_last_events_unless_another_has_them, .loops = 3)
{
    enum { ALONE, BOTH_RESTORED, BESIDE_A_PUBLISHER };
    static struct agent backups[2];
    start_pair(true, _i != ALONE);
    show("y", NAME_NEW);
    run(5);
    show("y", NAME_LOST);
    run(5);
    memcpy(backups, agents, sizeof backups);
    show("x", NAME_LOST);
    show("y", NAME_NEW);
    run(5);

    world.topic[0] = '\0';
    b->is_running = _i == BESIDE_A_PUBLISHER;
    restore(a, &backups[0]);
    if (_i == BOTH_RESTORED) {
        restore(b, &backups[1]);
    }
    FOR_AGENTS (agent) {
        see(a, agent->members.facts.self, NAME_NEW);
        see(agent, "a", NAME_NEW);
    }
    show("x", NAME_NEW);
    show("y", NAME_LOST);
    run(4 * TIMEOUT_GAPS);

    ck_assert_ptr_nonnull(strstr(world.topic, "+x"));
    ck_assert_ptr_nonnull(strstr(world.topic, "-y"));
    ck_assert_int_eq(strstr(world.topic, "+a") != NULL, _i != BESIDE_A_PUBLISHER);
}

TEST(restored_agent_presumes_no_sleep, .loops = 2)
{
    start_pair(true, false);
    struct register_row row = *row_of(a, "x");
    row.away_s = SLEEP_GAPS;
    start(a, true);
    register_restore(&a->members.names, "x", &row, a->members.facts.now)->observed.may_sleep = true;
    a->members.is_restored = _i == 1;
    member_register_resume(&a->members);
    reconnect(a);
    run(2 * TIMEOUT_GAPS);
    ck_assert_int_eq(strstr(world.topic, "-x") != NULL, _i == 1);
}

// --- T9: writers ---------------------------------------------------------------------------------

CASE("T9: writer");

TEST(writer_is_the_first_agent_with_the_key_and_with_stations)
{
    start_pair(true, true);
    start(c, true);
    b->members.facts.traits = c->members.facts.traits = TRAIT_SUMMARY;
    run(5);
    ck_assert(member_register_is_writer(&b->members, TRAIT_SUMMARY));
    ck_assert(!member_register_is_writer(&c->members, TRAIT_SUMMARY));
    c->members.facts.traits |= TRAIT_STATIONS;
    run(1);
    ck_assert(!member_register_is_writer(&b->members, TRAIT_SUMMARY));
    ck_assert(member_register_is_writer(&c->members, TRAIT_SUMMARY));
}
