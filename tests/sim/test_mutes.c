// SPDX-License-Identifier: MIT
// Runs presence/mutes for up to seven agents, with a gap of a second, on a channel that delays,
// reorders and loses messages. SEEDS sets the number of random worlds, and FIRST the first seed.
#include "base/util/time_units.h"
#include "harness/test.h"
#include "presence/mutes/mute_exchange.h"
#include "sim/world/prng.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

enum { AGENTS_MAX = 7, NAMES_MAX = 3000, CAPACITY = 4096, FLIGHTS_MAX = 256 };
enum { SMALL_TELL = 300, LARGE_TELL = 3900 };
// Milliseconds.
#define SECOND INT64_C(1000)
#define GAP SECOND
#define MINUTE (60 * SECOND)
#define HOUR (60 * MINUTE)
#define DAY (24 * HOUR)
#define TOLERANCE (10 * SECOND) // of an end, for the delays on its way
#define EPOCH_MS INT64_C(1800000000000)

struct agent {
    struct mute_exchange x;
    int64_t clock_ms; // the wall clock at the world's time 0
    int64_t due;
    int side; // of a partition
    bool is_down, is_stalled, is_cut, is_observer;
    struct mute_table file; // at the last stop
};

struct flight {
    int64_t at;
    struct agent *to;
    size_t len;
    uint8_t bytes[LARGE_TELL];
};

static struct {
    uint64_t seed;
    struct prng prng;
    int64_t now, delay_max;
    double loss;
    int messages, lost_message; // the latter by its number; 0: none
    size_t tell_max;
    int count, flight_count;
    struct agent agents[AGENTS_MAX];
    struct flight flights[FLIGHTS_MAX];
} world;

static char names[NAMES_MAX][REGISTER_NAME_BYTES];

#define FOR_AGENTS(a) \
    for (struct agent * (a) = world.agents; (a) < world.agents + world.count; (a)++)

// A passing assertion of Check costs a system call.
static void expect(bool is_true, const char *what)
{
    if (!is_true) {
        ck_abort_msg("seed %" PRIu64 " at %" PRId64 " ms: %s", world.seed, world.now, what);
    }
}

// --- Agents --------------------------------------------------------------------------------------

static bool runs(const struct agent *a)
{
    return !a->is_down && !a->is_stalled;
}

static void tell(void *context, const uint8_t *message, size_t len)
{
    const struct agent *from = context;
    expect(len <= world.tell_max && !from->is_cut, "the link takes the message");
    if (++world.messages == world.lost_message) {
        return;
    }
    FOR_AGENTS (to) {
        if (to == from || to->side != from->side || prng_bernoulli(&world.prng, world.loss)) {
            continue;
        }
        expect(world.flight_count < FLIGHTS_MAX, "the agents do not flood the channel");
        struct flight *flight = &world.flights[world.flight_count++];
        flight->at = world.now + prng_between(&world.prng, 1, world.delay_max);
        flight->to = to;
        flight->len = len;
        memcpy(flight->bytes, message, len);
    }
}

static struct register_time time_of(const struct agent *a)
{
    return (struct register_time){world.now * NS_PER_MS, a->clock_ms + world.now};
}

static void step(struct agent *a, struct mute_input input)
{
    a->x.facts = (struct mute_facts){.now = time_of(a),
                                     .gap_ns = GAP * NS_PER_MS,
                                     .tell_max = world.tell_max,
                                     .is_linked = !a->is_cut,
                                     .is_observer = a->is_observer};
    for (const struct agent *other = world.agents; other < a; other++) {
        a->x.facts.agent_rank += !other->is_down && other->side == a->side;
    }
    const int64_t due = mute_exchange_step(&a->x, &input) / NS_PER_MS;
    a->due = MIN(MAX(due, world.now + 1), world.now + GAP);
}

static void *allocate(size_t size)
{
    return calloc(1, size);
}

static void start(struct agent *a)
{
    const struct mute_entry *entry;
    uint32_t position = 0;
    a->x = (struct mute_exchange){
        .table = {.allocate = allocate, .capacity = CAPACITY}, .tell = tell, .context = a};
    a->is_down = false;
    mute_table_advance(&a->x.table, time_of(a));
    while ((entry = mute_table_next(&a->file, &position)) != NULL) {
        mute_table_restore(&a->x.table, entry->name, entry->mute, a->file.now.ms);
    }
    step(a, (struct mute_input){.type = MUTE_INPUT_TIMER});
}

static void crash(struct agent *a)
{
    free(a->file.entries);
    a->file = a->x.table;
    a->x.table = (struct mute_table){0};
    a->is_down = true;
}

static void lose_file(struct agent *a)
{
    free(a->file.entries);
    a->file = (struct mute_table){0};
}

static void command(struct agent *a, enum mute_input_type type, int first, int count,
                    int64_t for_ms)
{
    static const char *list[NAMES_MAX];
    for (int i = 0; i < count; i++) {
        list[i] = names[first + i];
    }
    step(a, (struct mute_input){.type = type,
                                .names = list,
                                .count = (size_t)count,
                                .for_ms = for_ms,
                                .origin = (uint32_t)prng_bits(&world.prng)});
}

static const struct mute *mute_at(const struct agent *a, int name)
{
    return mute_table_find(&a->x.table, register_key(names[name]), names[name]);
}

static bool is_muted(const struct agent *a, int name)
{
    return mute_is_in_force(mute_at(a, name));
}

// Counts the running agents on which the name is muted.
static int muted_on(int name)
{
    int count = 0;
    FOR_AGENTS (a) {
        count += is_muted(a, name);
    }
    return count;
}

// --- The world -----------------------------------------------------------------------------------

static void deliver(void)
{
    for (int i = world.flight_count - 1; i >= 0; i--) {
        const struct flight *flight = &world.flights[i];
        if (flight->at > world.now) {
            continue;
        }
        if (runs(flight->to) && !flight->to->is_cut) {
            step(flight->to, (struct mute_input){.type = MUTE_INPUT_TELL,
                                                 .message = flight->bytes,
                                                 .len = flight->len});
        }
        world.flights[i] = world.flights[--world.flight_count];
    }
}

static void run_for(int64_t ms)
{
    const int64_t end = world.now + ms;
    while (world.now < end) {
        int64_t next = end;
        for (int i = 0; i < world.flight_count; i++) {
            next = MIN(next, world.flights[i].at);
        }
        FOR_AGENTS (a) {
            next = runs(a) ? MIN(next, a->due) : next;
        }
        world.now = MAX(next, world.now);
        deliver();
        FOR_AGENTS (a) {
            if (runs(a) && a->due <= world.now) {
                step(a, (struct mute_input){.type = MUTE_INPUT_TIMER});
            }
        }
    }
}

static void heal_partition(void)
{
    FOR_AGENTS (a) {
        a->side = 0;
        step(a, (struct mute_input){.type = MUTE_INPUT_JOIN});
    }
}

static void close_world(void)
{
    FOR_AGENTS (a) {
        free(a->x.table.entries);
        free(a->file.entries);
    }
    world.count = 0;
}

static void open_world(uint64_t seed, int count)
{
    close_world();
    memset(&world, 0, sizeof world);
    world.prng.state = world.seed = seed;
    world.now = MINUTE;
    world.delay_max = 20;
    world.tell_max = SMALL_TELL;
    world.count = count;
    FOR_AGENTS (a) {
        a->clock_ms = EPOCH_MS;
        start(a);
    }
    run_for(10 * SECOND);
}

// --- Random worlds -------------------------------------------------------------------------------

// In a round, each block of names gets its commands from one agent, so the last one must win. The
// last block gets them from all, and the agents must only agree.
enum { BLOCKS = 6, BLOCK_NAMES = 20, ROUNDS = 6 };
enum role { ROLE_CALM, ROLE_CUT, ROLE_APART, ROLE_STALLED, ROLE_DOWN };

static int64_t ends[BLOCKS * BLOCK_NAMES]; // in the world's time; 0: the name was never muted

static int pick(int below)
{
    return (int)prng_below(&world.prng, (uint64_t)below);
}

static void step_clock(struct agent *a)
{
    static const int64_t sizes[] = {MINUTE, HOUR, 400 * DAY};
    const int64_t size = sizes[pick(3)];
    a->clock_ms = EPOCH_MS + prng_between(&world.prng, -size, size);
}

static void give_command(struct agent *a, int block)
{
    const int count = 1 + pick(BLOCK_NAMES);
    const int first = block * BLOCK_NAMES + pick(BLOCK_NAMES - count + 1), kind = pick(3);
    const int64_t for_ms = kind == 0 ? prng_between(&world.prng, SECOND, 10 * MINUTE) : 0;
    command(a, kind == 2 ? MUTE_INPUT_UNMUTE : MUTE_INPUT_MUTE, first, count, for_ms);
    for (int i = first; i < first + count; i++) {
        ends[i] = for_ms != 0 ? world.now + for_ms : INT64_MAX / 2;
        ends[i] = kind == 2 ? 0 : ends[i];
    }
}

// The first agent keeps running, so that one clock counts the time of each mute.
static void disturb(void)
{
    FOR_AGENTS (a) {
        const enum role role = (enum role)pick(a == world.agents ? ROLE_STALLED : ROLE_DOWN + 1);
        a->is_cut = role == ROLE_CUT;
        a->side = role == ROLE_APART;
        a->is_stalled = role == ROLE_STALLED;
        if (role == ROLE_DOWN) {
            crash(a);
        }
        if (role == ROLE_DOWN && pick(3) == 0) {
            lose_file(a);
        }
    }
}

static void give_commands(void)
{
    int owners[BLOCKS];
    for (int block = 0; block < BLOCKS; block++) {
        owners[block] = pick(world.count);
    }
    for (int i = pick(20); i >= 0; i--) {
        const int block = pick(BLOCKS);
        struct agent *a = &world.agents[block == BLOCKS - 1 ? pick(world.count) : owners[block]];
        if (pick(3) == 0) {
            step_clock(&world.agents[pick(world.count)]);
        }
        if (runs(a)) {
            give_command(a, block);
        }
        run_for(prng_between(&world.prng, 0, 5 * SECOND));
    }
}

static void recover(void)
{
    FOR_AGENTS (a) {
        a->is_cut = a->is_stalled = false;
        if (a->is_down) {
            start(a);
        }
    }
    heal_partition();
    run_for(10 * SECOND);
    world.loss = 0;
    run_for(MINUTE);
}

static void judge(void)
{
    for (int i = 0; i < BLOCKS * BLOCK_NAMES; i++) {
        const int count = muted_on(i);
        if (i < (BLOCKS - 1) * BLOCK_NAMES && time_distance(ends[i], world.now) > TOLERANCE) {
            expect(count == (ends[i] > world.now ? world.count : 0), "the last command holds");
        }
        FOR_AGENTS (a) {
            const struct mute *mute = mute_at(a, i);
            if (count != world.count && mute_is_in_force(mute)) {
                expect(mute->until_ms != 0 && mute->until_ms - time_of(a).ms < TOLERANCE,
                       "the agents agree on a mute that is not ending");
            }
        }
    }
}

static uint64_t setting(const char *name, uint64_t otherwise)
{
    const char *text = getenv(name);
    return text != NULL ? strtoull(text, NULL, 10) : otherwise;
}

FIXTURE(.tear_down = close_world, .timeout_s = TEST_NO_TIMEOUT);
CASE("MU2: worlds");

TEST(last_command_holds_on_all_agents)
{
    const uint64_t first = setting("FIRST", 1);
    for (uint64_t seed = first; seed < first + setting("SEEDS", 200); seed++) {
        open_world(seed, 1 + (int)(seed % AGENTS_MAX));
        memset(ends, 0, sizeof ends);
        world.tell_max = pick(2) == 0 ? SMALL_TELL : LARGE_TELL;
        world.delay_max = prng_between(&world.prng, 1, GAP / 2);
        for (int round = 0; round < ROUNDS; round++) {
            world.loss = 0.1 * pick(4);
            disturb();
            give_commands();
            recover();
            judge();
        }
    }
}

// --- Single rules --------------------------------------------------------------------------------

CASE("MU1: stamp");

static struct agent *const a = &world.agents[0], *const b = &world.agents[1];

TEST(unmute_wins_over_a_clock_that_is_ahead)
{
    open_world(1, 2);
    a->clock_ms += DAY;
    command(a, MUTE_INPUT_MUTE, 0, 1, 0);
    run_for(GAP);
    expect(muted_on(0) == 2, "a mute spreads at once");
    command(b, MUTE_INPUT_UNMUTE, 0, 1, 0);
    run_for(MINUTE);
    expect(muted_on(0) == 0, "the unmute holds");
}

CASE("MU2: tie");

TEST(crossing_commands_have_one_winner, .loops = 4)
{
    open_world((uint64_t)_i, 2);
    command(a, MUTE_INPUT_MUTE, 0, 1, HOUR);
    command(b, MUTE_INPUT_MUTE, 0, 1, 0);
    run_for(MINUTE);
    expect(mute_equals(mute_at(a, 0), mute_at(b, 0)), "both have the same mute");
}

CASE("MU3: steps");

static void expect_end_after(int64_t ms)
{
    run_for(ms - GAP);
    expect(muted_on(0) == world.count, "the mute lasts");
    run_for(2 * GAP);
    expect(muted_on(0) == 0, "the mute has ended");
}

TEST(length_is_the_same_on_any_clock, .loops = 2)
{
    open_world(1, 2);
    b->clock_ms -= DAY;
    command(a, MUTE_INPUT_MUTE, 0, 1, 2 * MINUTE);
    run_for(MINUTE);
    a->clock_ms += _i == 0 ? HOUR : -HOUR;
    expect_end_after(MINUTE);
    expect(time_distance(mute_at(a, 0)->until_ms, time_of(a).ms) <= GAP, "the end is remembered");
}

CASE("MU3: restart");

TEST(lone_agent_restarts)
{
    open_world(1, 1);
    command(a, MUTE_INPUT_MUTE, 0, 1, 3 * MINUTE);
    crash(a);
    run_for(MINUTE);
    start(a);
    run_for(MINUTE);
    crash(a);
    start(a);
    expect_end_after(MINUTE);
}

CASE("MU3: back");

TEST(clock_that_has_gone_back_ends_a_timed_mute)
{
    open_world(1, 1);
    command(a, MUTE_INPUT_MUTE, 0, 1, HOUR);
    command(a, MUTE_INPUT_MUTE, 1, 1, 0);
    crash(a);
    run_for(DAY);
    a->clock_ms = 0;
    start(a);
    expect(!is_muted(a, 0) && is_muted(a, 1), "only the mute without an end lasts");
}

CASE("MU3: server");

TEST(time_server_restores_the_end)
{
    open_world(1, 1);
    command(a, MUTE_INPUT_MUTE, 0, 1, HOUR + 3 * MINUTE);
    crash(a);
    run_for(HOUR);
    a->clock_ms -= HOUR; // the board boots with the time of its stop
    start(a);
    run_for(MINUTE);
    a->clock_ms += HOUR;
    expect_end_after(2 * MINUTE);
}

CASE("MU3: wrong");

TEST(wrong_clock_at_a_restart_is_corrected, .loops = 3)
{
    static const int64_t errors[] = {5 * MINUTE, DAY, -DAY};
    open_world(1, 2);
    command(a, MUTE_INPUT_MUTE, 1, 500, 0); // more than the requests repeat
    command(a, MUTE_INPUT_MUTE, 0, 1, 10 * MINUTE);
    run_for(MINUTE);
    crash(b);
    b->clock_ms += errors[_i];
    start(b);
    run_for(MINUTE);
    expect(time_distance(mute_at(b, 0)->until_ms - time_of(b).ms, 8 * MINUTE) < GAP,
           "the other agent has corrected the end");
    expect_end_after(8 * MINUTE);
}

CASE("MU4: month");

TEST(unmute_is_kept_for_a_month)
{
    open_world(1, 2);
    command(a, MUTE_INPUT_MUTE, 0, 1, 0);
    run_for(MINUTE);
    crash(b);
    command(a, MUTE_INPUT_UNMUTE, 0, 1, 0);
    crash(a);
    run_for(30 * DAY - HOUR);
    start(a);
    start(b);
    run_for(3 * GAP);
    expect(muted_on(0) == 0, "the agent that was away learns of the unmute");
    run_for(2 * HOUR);
    const int messages = world.messages;
    expect(a->x.table.count == 0 && b->x.table.count == 0, "the tables are empty again");
    run_for(3 * HOUR);
    expect(world.messages <= messages + 2, "the agents fall silent");
}

CASE("MU4: full");

TEST(full_table_refuses_new_names)
{
    const char *known = names[0], *more = names[8];
    open_world(1, 2);
    a->x.table.capacity = 8;
    command(a, MUTE_INPUT_MUTE, 0, 8, MINUTE);
    command(b, MUTE_INPUT_MUTE, 8, 1, 0);
    run_for(HOUR);
    expect(mute_table_reserve(&a->x.table, &known, 1), "a name's entry is used again");
    expect(!mute_table_reserve(&a->x.table, &more, 1), "there is no room for another");
    expect(world.messages < 200, "agents that cannot agree do not flood the channel");
}

CASE("MU1: ended");

TEST(new_agent_outbids_an_ended_mute)
{
    open_world(1, 2);
    crash(b);
    a->clock_ms += DAY;
    command(a, MUTE_INPUT_MUTE, 0, 1, MINUTE);
    run_for(HOUR);
    start(b);
    run_for(3 * GAP);
    command(b, MUTE_INPUT_MUTE, 0, 1, 0);
    run_for(MINUTE);
    expect(muted_on(0) == 2, "the new mute holds");
}

CASE("MU5: silence");

TEST(group_without_mutes_is_silent)
{
    open_world(1, AGENTS_MAX);
    expect(world.messages <= AGENTS_MAX, "each agent asks at most once");
    const int messages = world.messages;
    heal_partition();
    run_for(3 * HOUR);
    expect(world.messages == messages && a->x.table.entries == NULL, "it costs nothing");
}

CASE("MU5: loss");

TEST(lost_command_is_repaired)
{
    open_world(1, 2);
    world.loss = 1;
    command(b, MUTE_INPUT_MUTE, 0, 100, 0);
    run_for(GAP);
    world.loss = 0;
    run_for(3 * GAP);
    expect(a->x.table.in_force == 100, "the first question has brought the mutes");
}

CASE("MU5: partition");

TEST(partition_heals_at_once)
{
    open_world(1, 2);
    b->side = 1;
    command(a, MUTE_INPUT_MUTE, 0, 100, 0);
    run_for(HOUR);
    heal_partition();
    run_for(4 * GAP);
    expect(b->x.table.in_force == 100, "the join has brought the mutes");
}

CASE("MU5: observer");

TEST(observer_learns_without_asking)
{
    open_world(1, 2);
    crash(b);
    command(a, MUTE_INPUT_MUTE, 0, 1, 0);
    run_for(MINUTE);
    b->is_observer = true;
    start(b);
    run_for(2 * MINUTE);
    expect(muted_on(0) == 2 && b->x.sent_ns == 0, "it has only listened");
    command(b, MUTE_INPUT_UNMUTE, 0, 1, 0);
    run_for(GAP);
    expect(muted_on(0) == 0, "its command spreads");
}

CASE("MU5: newcomer");

// Returns the number of messages that it has taken.
static int expect_all_when_sure(const struct agent *late, int count)
{
    const int messages = world.messages;
    for (int i = 0; i < 1000 && !mute_exchange_is_caught_up(&late->x, world.now * NS_PER_MS); i++) {
        run_for(GAP / 10);
    }
    expect(mute_exchange_is_caught_up(&late->x, world.now * NS_PER_MS), "the agent becomes sure");
    expect(late->x.table.in_force == (uint32_t)count, "it has all mutes by then");
    return world.messages - messages;
}

TEST(one_agent_serves_a_newcomer)
{
    open_world(1, AGENTS_MAX);
    crash(a);
    command(b, MUTE_INPUT_MUTE, 0, NAMES_MAX, 0);
    run_for(10 * MINUTE);
    const int once = world.messages;
    start(a);
    expect(expect_all_when_sure(a, NAMES_MAX) <= once, "the mutes are sent only once");
    run_for(10 * MINUTE);
    expect(world.messages <= 2 * once + 10, "no other agent repeats them");
}

CASE("MU6: sure");

TEST(returning_agent_is_sure_with_all_mutes, .loops = 2)
{
    const int count = _i == 0 ? NAMES_MAX : 25; // the latter fill one message
    open_world(1, 2);
    b->is_stalled = true;
    command(a, MUTE_INPUT_MUTE, 0, count, 0);
    run_for(10 * MINUTE);
    world.lost_message = world.messages + 2; // the first response
    b->is_stalled = false;
    run_for(1);
    expect_all_when_sure(b, count);
}

int main(void)
{
    for (int i = 0; i < NAMES_MAX; i++) {
        snprintf(names[i], sizeof names[i], "%0*d", i % 50 == 7 ? REGISTER_NAME_BYTES - 1 : 6, i);
    }
    return test_run("mutes");
}
