// SPDX-License-Identifier: MIT
// Tests the engine's interface: the fields of its events, its one deadline, late timers (J4), and
// the table of known nodes (H4). The last test checks that random inputs break no invariant (I5,
// I7). The rules are in doc/protocol/beacons.md.
//
// The node under test is m, with a cycle of 10 s and a gap of 1.5 s. The fixture has two engines
// for it, and each test uses one. `s` is driven through script.h and yields a transcript. `bare` is
// called directly, so that a test can inspect the effects of a single step. The event `tag` begins
// m's turn, `untag` or `detag` ends it, and `ping` reports another node's turn.

#include "harness/test.h"
#include "script.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define COUNT(table) ((int)(sizeof(table) / sizeof *(table)))

static struct script *s;

// The engine without a transcript. Its node is ready, and has the value 7.
static struct {
    struct engine_config config;
    void *memory;
    struct engine *engine;
    int64_t now_ns;
    struct effects effects;
} bare;

static const uint8_t seven[] = {7}, nine[] = {9};

static uint32_t random_zero(void *context)
{
    (void)context;
    return 0;
}

static void set_up(void)
{
    s = script_new();
    bare.config = *script_config(s);
    bare.config.value = (struct value){seven, 1};
    bare.config.get_random = random_zero;
    bare.config.initial_capacity = 1;
    bare.memory = malloc(engine_bytes(1));
    bare.engine = engine_init(bare.memory, &bare.config);
    bare.now_ns = NS_PER_S;
}

static void tear_down(void)
{
    free(bare.memory);
    script_free(s);
}

// --- Helpers -----------------------------------------------------------------------------------

// Grows the node table as the input requires, and moves the engine to the new memory. The table
// gets no spare entries, so that the sanitizers catch an access beyond its end.
static void make_room(const struct input *input)
{
    uint32_t room = engine_entries_needed(bare.engine, input);
    if (room > engine_entries_allocated(bare.engine)) {
        void *memory = malloc(engine_bytes(room));
        bare.engine = engine_relocate(bare.engine, memory, room);
        free(bare.memory);
        bare.memory = memory;
    }
}

static void step(struct input input)
{
    input.now_ns = bare.now_ns;
    make_room(&input);
    engine_step(bare.engine, &input, &bare.effects);
}

static void step_at(double seconds, enum input_type type)
{
    bare.now_ns = (int64_t)(seconds * 1e9);
    step((struct input){.type = type});
}

static void receive_at(double seconds, struct message message)
{
    bare.now_ns = (int64_t)(seconds * 1e9);
    step((struct input){.type = INPUT_MESSAGE, .message = &message});
}

// Returns a beacon from a with the history "a b" and the value 9.
static struct message beacon_of_a(void)
{
    return (struct message){
        .type = MESSAGE_PING,
        .node = name_of("a"),
        .value = {nine, 1},
        .history = {2, {name_of("a"), name_of("b")}},
    };
}

// Runs each timer at its deadline, up to the given time.
static void run_until(double seconds)
{
    int64_t until_ns = (int64_t)(seconds * 1e9);
    while (engine_deadline_ns(bare.engine) <= until_ns) {
        bare.now_ns = engine_deadline_ns(bare.engine);
        step((struct input){.type = INPUT_TIMER});
    }
    bare.now_ns = until_ns;
}

// Returns the event of this type from the last step. Fails when there is none.
static const struct event *event_of(enum event_type type)
{
    for (uint32_t i = 0; i < bare.effects.count; i++) {
        const struct effect *effect = &bare.effects.items[i];
        if (effect->type == EFFECT_EVENT && effect->event.type == type) {
            return &effect->event;
        }
    }
    ck_abort_msg("no event of type %d", type);
    return NULL;
}

#define expect_deadline(seconds) \
    ck_assert_int_eq(engine_deadline_ns(bare.engine), (int64_t)((seconds)*10000) * 100000)

#define expect_name(name, text) ck_assert(name_equal(name, name_of(text)))

// m is alone. It sends its beacon at 4.75 s, and the last step begins its turn at 6.25 s.
static void given_own_turn(void)
{
    step_at(1, INPUT_LINK_UP);
    run_until(4.75);
    step_at(6.25, INPUT_TIMER);
}

// --- The fields of events ----------------------------------------------------------------------

// The timeout allows for sanitizers and valgrind.
FIXTURE(.set_up = set_up, .tear_down = tear_down, .timeout_s = 60);
CASE("What events say");

TEST(the_first_step_reports_the_parameters)
{
    step_at(1, INPUT_TIMER);
    ck_assert_uint_eq(bare.effects.count, 1);
    expect_name(event_of(EVENT_SETUP)->who, "m");
    ck_assert_ptr_eq(event_of(EVENT_SETUP)->params, engine_params(bare.engine));
    step_at(1, INPUT_TIMER);
    ck_assert_uint_eq(bare.effects.count, 0);
}

TEST(tag_event_has_the_slot_the_end_of_the_turn_and_the_value)
{
    given_own_turn();
    const struct event *tag = event_of(EVENT_TAG);
    ck_assert_uint_eq(tag->slot, 1);
    ck_assert_int_eq(tag->until_ns, INT64_C(14665000000));
    ck_assert_mem_eq(tag->value.cbor, "\x07", tag->value.len);
}

TEST(tag_event_has_the_value_that_the_beacon_carried)
{
    step_at(1, INPUT_LINK_UP);
    run_until(5);
    step((struct input){.type = INPUT_VALUE, .value = {nine, 1}});
    step_at(6.25, INPUT_TIMER);
    ck_assert_mem_eq(event_of(EVENT_TAG)->value.cbor, "\x07", 1);
}

TEST(untag_event_has_the_slot_of_the_ended_turn_and_the_reason)
{
    given_own_turn();
    run_until(14.58); // the turn has been renewed, in slot 2
    step_at(14.6, INPUT_DISABLE);
    ck_assert_uint_eq(event_of(EVENT_UNTAG)->slot, 2);
    ck_assert_int_eq(event_of(EVENT_UNTAG)->reason, UNTAG_DISABLED);
}

TEST(detag_event_has_the_slot_of_the_lost_turn_and_the_winner)
{
    given_own_turn();
    receive_at(8, beacon_of_a());
    ck_assert_uint_eq(event_of(EVENT_DETAG)->slot, 1);
    expect_name(event_of(EVENT_DETAG)->who, "a");
}

TEST(ping_event_has_the_turn_holder_and_its_value)
{
    step_at(1, INPUT_LINK_UP);
    receive_at(2, beacon_of_a());
    step_at(3.5, INPUT_TIMER);
    expect_name(event_of(EVENT_PING)->who, "a");
    ck_assert_mem_eq(event_of(EVENT_PING)->value.cbor, "\x09", 1);
}

static const struct {
    int nodes;
    bool full;
} sizes[] = {{1, true}, {2, true}, {3, false}, {-1, false}};

TEST(slot_event_has_the_turn_holder_the_ring_and_the_number_of_nodes, .loops = COUNT(sizes))
{
    bare.config.params.nodes = sizes[_i].nodes;
    bare.engine = engine_init(bare.memory, &bare.config);
    step_at(1, INPUT_LINK_UP);
    receive_at(2, beacon_of_a());
    step_at(3.5, INPUT_TIMER);
    const struct event *slot = event_of(EVENT_SLOT);
    ck_assert_uint_eq(slot->slot, 1);
    expect_name(slot->who, "a");
    ck_assert_uint_eq(slot->ring.count, 2);
    expect_name(slot->ring.names[1], "b");
    ck_assert_int_eq(slot->full, sizes[_i].full);
    ck_assert_uint_eq(slot->members, 3); // a, b and m
}

TEST(a_copy_of_a_beacon_is_reported_once)
{
    at(s, 1);
    link_up(s);
    at(s, 2);
    hear_ping(s, 0, "a b");
    at(s, 3);
    hear_ping(s, 0, "a b");
    forget(s);
    at(s, 10);
    expect(s, "3.500 ping a\n"
              "3.500 slot a: a b\n");
}

// A node without a value emits `good-node`, which lists the nodes that are ready to lead.
TEST(good_node_event_reports_a_change_only_while_this_node_has_no_value)
{
    script_value(s, -1);
    at(s, 1);
    link_up(s);
    at(s, 2);
    hear_ping(s, 0, "a b");
    at(s, 9);
    hear_ping(s, 0, "b a");
    at(s, 16);
    hear_ping(s, 0, "a b"); // the same two nodes, in another order
    at(s, 23);
    hear_ping(s, -1, "b a");
    forget(s);
    at(s, 30);
    expect(s, "24.500 slot -: b a\n"
              "24.500 good-node a\n");
    hear_ping(s, 0, "a b");
    set_value(s, 1);
    forget(s);
    at(s, 32);
    expect(s, "31.500 ping a\n"
              "31.500 slot a: a b\n");
}

TEST(good_node_event_is_not_repeated_for_the_same_ready_nodes)
{
    script_value(s, -1);
    at(s, 1);
    link_up(s);
    at(s, 2);
    hear_ping(s, 0, "a b");
    at(s, 9);
    hear_ping(s, 0, "b a");
    at(s, 16);
    hear_ping(s, 0, "a b");
    forget(s);
    at(s, 20);
    expect(s, "17.500 ping a\n"
              "17.500 slot a: a b\n");
}

// --- The deadline ------------------------------------------------------------------------------

CASE("The deadline");

TEST(nothing_is_due_without_a_link)
{
    step_at(1, INPUT_TIMER);
    ck_assert_int_eq(engine_deadline_ns(bare.engine), NEVER);
    given_own_turn();
    step_at(7, INPUT_LINK_DOWN);
    ck_assert_int_eq(engine_deadline_ns(bare.engine), NEVER);
}

TEST(nothing_is_due_after_stop)
{
    given_own_turn();
    step_at(7, INPUT_STOP);
    ck_assert_int_eq(event_of(EVENT_UNTAG)->reason, UNTAG_STOP);
    ck_assert_int_eq(engine_deadline_ns(bare.engine), NEVER);
    step_at(500, INPUT_LINK_UP);
    ck_assert_uint_eq(bare.effects.count, 0);
    ck_assert_int_eq(engine_deadline_ns(bare.engine), NEVER);
}

TEST(disabled_node_has_a_deadline_only_to_report_the_turn_of_another_node)
{
    bare.config.enabled = false;
    bare.engine = engine_init(bare.memory, &bare.config);
    step_at(1, INPUT_LINK_UP);
    ck_assert_int_eq(engine_deadline_ns(bare.engine), NEVER);
    receive_at(2, beacon_of_a());
    expect_deadline(3.5);
    step_at(3.5, INPUT_TIMER);
    ck_assert_int_eq(engine_deadline_ns(bare.engine), NEVER);
}

TEST(deadline_is_always_the_time_of_the_next_action)
{
    step_at(1, INPUT_LINK_UP);
    expect_deadline(2.5); // the query for Python nodes (X1)
    step_at(2.5, INPUT_TIMER);
    expect_deadline(4.75); // the end of listening, and the first beacon
    step_at(4.75, INPUT_TIMER);
    expect_deadline(6.25); // the turn begins
    step_at(6.25, INPUT_TIMER);
    expect_deadline(12.4575); // a check that m is awake shortly before the next slot (Y1)
    step_at(12.4575, INPUT_TIMER);
    expect_deadline(13.08); // the beacon that renews the turn (D2)
    step_at(13.08, INPUT_TIMER);
    expect_deadline(14.58);
    receive_at(14, (struct message){.type = MESSAGE_INIT, .node = name_of("x")});
    expect_deadline(14.58);
    step_at(14.58, INPUT_TIMER);
    step_at(20.7875, INPUT_TIMER);
    step_at(21.41, INPUT_TIMER);
    step_at(22.91, INPUT_TIMER);
    expect_deadline(29.1175);
    step_at(29.1175, INPUT_TIMER);
    expect_deadline(31.325); // the turn ends, because m is no longer alone
    step_at(31.325, INPUT_TIMER);
    expect_deadline(35.46); // the next beacon
}

TEST(a_timer_that_is_early_does_nothing)
{
    step_at(1, INPUT_LINK_UP);
    step_at(2.4, INPUT_TIMER);
    ck_assert_uint_eq(bare.effects.count, 0);
    expect_deadline(2.5);
}

TEST(tagged_until_is_the_earlier_of_the_turn_end_and_the_keepalive_limit)
{
    bare.config.keepalive_ns = 8 * NS_PER_S;
    bare.engine = engine_init(bare.memory, &bare.config);
    step_at(1, INPUT_LINK_UP);
    run_until(3);
    // Without an acknowledgement, m would not end its listening (J6).
    step((struct input){.type = INPUT_ACK, .sent_ns = bare.now_ns});
    run_until(4.75);
    bare.now_ns = 5 * NS_PER_S;
    step((struct input){.type = INPUT_ACK, .sent_ns = bare.now_ns});
    step_at(6.25, INPUT_TIMER);
    ck_assert_int_eq(engine_tagged_until_ns(bare.engine), 13 * NS_PER_S);
    bare.now_ns = 7 * NS_PER_S;
    step((struct input){.type = INPUT_ACK, .sent_ns = bare.now_ns});
    ck_assert_int_eq(engine_tagged_until_ns(bare.engine), INT64_C(14665000000));
    step_at(8, INPUT_DISABLE);
    ck_assert_int_eq(engine_tagged_until_ns(bare.engine), 0);
}

TEST(tagged_until_is_zero_while_the_node_is_pending)
{
    step_at(1, INPUT_LINK_UP);
    run_until(5);
    ck_assert_int_eq(engine_tagged_until_ns(bare.engine), 0);
}

TEST(engine_size_is_aligned_and_grows_with_the_node_table)
{
    ck_assert_uint_eq(engine_bytes(ENGINE_NODES_MIN) % sizeof(void *), 0);
    ck_assert_uint_gt(engine_bytes(ENGINE_NODES_MAX), engine_bytes(ENGINE_NODES_MIN));
}

// --- J4: waking late ---------------------------------------------------------------------------

CASE("J4: waking late");

static void given_listening(void)
{
    at(s, 1);
    link_up(s);
}

// a and b run actord. At 2 s, a sends a beacon with the history `ring`.
static void given_ring(const char *ring)
{
    given_listening();
    hear_vers(s, "a", 5);
    hear_vers(s, "b", 5);
    at(s, 2);
    hear_ping(s, 0, ring);
}

TEST(j4_listening_node_pauses_for_one_gap_after_waking)
{
    given_listening();
    forget(s);
    sleep_until(s, 8);
    timer(s);
    at(s, 13);
    expect(s, "8.000   J4\n"
              "9.500 > vers asks\n" // the query for Python nodes (X1)
              "12.500   J1\n"
              "12.500 > ping m\n");
}

TEST(j4_node_sends_no_response_for_one_gap_after_waking)
{
    struct params old = params_default;
    script_config(s)->params.version = 1;
    given_ring("a m b");
    sleep_until(s, 40);
    timer(s);
    forget(s);
    hear_ping(s, 0, "b a m");
    hear_init(s, "x");
    hear_params(s, "y", &old);
    at(s, 41.3); // the responses would be due by now
    timer(s);
    at(s, 41.499);
    expect(s, "40.000   F1: b\n"
              "40.000   V1: y\n");
}

TEST(j4_overdue_beacon_is_sent_one_gap_after_waking)
{
    given_ring("a m b");
    sleep_until(s, 40);
    timer(s);
    forget(s);
    at(s, 42);
    expect(s, "41.500 > vers\n" // m introduces itself after a long sleep (M1)
              "41.500 > ping m a\n");
}

// m introduces itself with a `vers` if it wakes more than two periods (27.5 s) late.
static const struct {
    double at;
    bool sends_vers;
} wakings[] = {{3.5 + 27.4, false}, {3.5 + 27.6, true}};

TEST(m1_node_introduces_itself_after_a_long_sleep, .loops = COUNT(wakings))
{
    given_ring("a b m"); // the next timer is due at 3.5 s
    forget(s);
    sleep_until(s, wakings[_i].at);
    hear_ping(s, 0, "b a m");
    at(s, wakings[_i].at + 5);
    ck_assert_int_eq(has_line(transcript(s), "> vers"), wakings[_i].sends_vers);
}

TEST(j4_waking_late_drops_the_pending_responses)
{
    struct params old = params_default;
    script_config(s)->params.version = 1;
    given_ring("a m b");
    at(s, 4);
    hear_init(s, "x"); // the responses to x and y are due at 4.75 s
    hear_params(s, "y", &old);
    forget(s);
    sleep_until(s, 6);
    timer(s);
    at(s, 10);
    expect(s, "6.000   J4\n");
}

static const struct {
    double wakes; // m's beacon is due at 10.5 s
    const char *first_lines;
} late_timers[] = {
    {10.58, "10.580 > ping m a b\n"}, // within the slack: no pause
    {10.59, "10.740 > ping m a b\n"}, // later than the slack: a pause of gap/10
    {11.24, "11.390 > ping m a b\n"},
    {11.26, "11.260   J4\n12.760 > ping m a b\n"}, // later than gap/2: a pause of one gap
};

TEST(j4_pause_before_a_beacon_depends_on_how_late_the_timer_is, .loops = COUNT(late_timers))
{
    given_ring("a b m");
    at(s, 4);
    forget(s);
    sleep_until(s, late_timers[_i].wakes);
    timer(s);
    at(s, 14.2);
    const char *text = transcript(s);
    ck_assert_msg(strncmp(text, late_timers[_i].first_lines, strlen(late_timers[_i].first_lines)) ==
                      0,
                  "%s", text);
}

TEST(j4_short_pause_does_not_restart_when_its_end_is_noticed_late)
{
    given_ring("a b m");
    at(s, 4);
    forget(s);
    sleep_until(s, 10.7); // the pause lasts until 10.85 s
    timer(s);
    sleep_until(s, 11);
    timer(s);
    expect(s, "11.000 > ping m a b\n");
}

TEST(j4_sleep_without_a_deadline_causes_no_pause)
{
    given_listening();
    link_down(s);
    forget(s);
    sleep_until(s, 500);
    timer(s);
    expect(s, "");
}

// --- H4: known and forgotten -------------------------------------------------------------------

CASE("H4: known and forgotten");

// Receives a message from each of the nodes with these numbers, which are not ready.
static void flood(int first, int last)
{
    for (int i = first; i <= last; i++) {
        char name[16];
        snprintf(name, sizeof name, "n%03d", i);
        hear_unready(s, name);
    }
}

static const bool seen_meanwhile[] = {false, true};

TEST(h4_full_table_forgets_the_least_recently_seen_nodes, .loops = COUNT(seen_meanwhile))
{
    given_ring("a b");
    hear_vers(s, "z", 5);
    at(s, 9);
    hear_ping(s, 0, "b a");
    flood(1, 200);
    if (seen_meanwhile[_i]) {
        hear_vers(s, "z", 5);
    }
    flood(201, 400);
    at(s, 17);
    // After this third beacon, z is expected to enter the ring if m still knows z (E1). Otherwise m
    // itself is expected, and sends at 25.5 s.
    hear_ping(s, 0, "a b");
    forget(s);
    at(s, 30);
    ck_assert_int_eq(strstr(transcript(s), "25.500 > ping m a b") == NULL, seen_meanwhile[_i]);
}

TEST(h4_full_table_keeps_the_nodes_of_the_ring)
{
    given_ring("a b m");
    forget(s);
    flood(1, 2 * ENGINE_NODES_MIN);
    at(s, 10.5);
    ck_assert_ptr_nonnull(strstr(transcript(s), "10.500 > ping m a b\n"));
}

TEST(h4_the_table_is_bounded)
{
    step_at(1, INPUT_LINK_UP);
    for (int i = 0; i < 2 * ENGINE_NODES_MIN; i++) {
        char name[16];
        snprintf(name, sizeof name, "n%03d", i);
        receive_at(2, (struct message){.type = MESSAGE_INIT, .node = name_of(name)});
    }
    run_until(4.75);
    step_at(6.25, INPUT_TIMER);
    ck_assert_uint_eq(event_of(EVENT_SLOT)->members, ENGINE_NODES_MIN);
}

// Returns the number of known nodes in the first `slot` event after the given time.
static uint32_t members_after(double seconds)
{
    uint32_t members = 0;
    for (run_until(seconds); members == 0; run_until((double)bare.now_ns / 1e9 + 0.01)) {
        for (uint32_t i = 0; i < bare.effects.count; i++) {
            const struct effect *effect = &bare.effects.items[i];
            bool slot = effect->type == EFFECT_EVENT && effect->event.type == EVENT_SLOT;
            members = slot ? effect->event.members : members;
        }
    }
    return members;
}

// With two known nodes, m remembers x for 2 * (2 + 2) * 5 periods of 13.75 s. Meanwhile x is
// expected and misses its turns. In the second run, it has also sent the last beacon of another
// node.
TEST(h4_unseen_node_is_forgotten_after_its_timeout, .loops = 2)
{
    given_own_turn();
    receive_at(7, (struct message){.type = MESSAGE_INIT, .node = name_of("x")});
    if (_i == 1) {
        receive_at(7, (struct message){.type = MESSAGE_PING,
                                       .node = name_of("x"),
                                       .value = engine_value(bare.engine),
                                       .history = {.count = 1, .names = {name_of("x")}}});
    }
    ck_assert_uint_eq(members_after(7 + 40 * 13.75), 2);
    ck_assert_uint_eq(members_after(7 + 41 * 13.75 + 10), 1); // a slot later
}

// --- Any sequence of inputs --------------------------------------------------------------------

CASE("Any sequence of inputs");

static const char *const names[] = {"a", "b", "c", "d", "e", "m", "x", "y"};
enum { NAMES = sizeof names / sizeof *names };

// The state of the random generator, and what the inputs and effects so far imply about m.
static struct {
    uint64_t random;
    bool up, enabled, has_value, tagged;
    bool may_send_last_vers; // m has just been disabled, and may announce that (J2)
    int64_t beacon_ns;
    bool members[NAMES];
} model;

static uint32_t random_below(uint32_t bound)
{
    model.random = model.random * UINT64_C(6364136223846793005) + 1442695040888963407;
    return (uint32_t)(model.random >> 33) % bound;
}

static uint32_t random_for_engine(void *context)
{
    (void)context;
    return random_below(UINT32_MAX);
}

static const uint8_t values[][1] = {{0xf6}, {0}, {1}, {7}};

static struct value random_value(void)
{
    return (struct value){values[random_below(4)], 1};
}

// Gives the message a random history without repeated names. The odd stride ensures that.
static void fill_history(struct message *m)
{
    uint32_t first = random_below(NAMES), stride = 1 + 2 * random_below(NAMES / 2);
    m->history.count = 1 + random_below(NAMES);
    for (uint32_t i = 0; i < m->history.count; i++) {
        m->history.names[i] = name_of(names[(first + i * stride) % NAMES]);
    }
    m->node = m->history.names[0];
}

static struct params random_params(void)
{
    struct params params = params_default;
    params.version = random_below(3);
    params.cycle_ns = (5 + random_below(5)) * NS_PER_S;
    params.gap_ns = (1 + random_below(4)) * NS_PER_S / 4;
    params.nodes = (int32_t)random_below(6) - 1;
    params.nodes += params.nodes == 0;
    return params;
}

static void receive_random_message(void)
{
    struct message m = {.type = (enum message_type)random_below(4), .value = random_value()};
    fill_history(&m);
    m.params = random_params();
    m.nonce = random_below(2) * (1 + random_below(2000));
    m.unready = m.type == MESSAGE_VERS && random_below(2) > 0;
    m.left = m.type == MESSAGE_VERS && random_below(8) == 0;
    m.successor = m.type == MESSAGE_VERS && random_below(4) == 0
                      ? name_of(names[random_below(NAMES)])
                      : NAME_NONE;
    if (m.type == MESSAGE_VERS && name_equal(m.node, name_of("m"))) {
        return; // m could conclude that its name is in use, and stop for good (J5)
    }
    step((struct input){.type = INPUT_MESSAGE, .message = &m});
}

static void enable_or_disable(void)
{
    bool was_enabled = model.enabled;
    model.enabled = random_below(3) > 0;
    model.may_send_last_vers = was_enabled && !model.enabled;
    step((struct input){.type = model.enabled ? INPUT_ENABLE : INPUT_DISABLE});
}

static void set_random_value(void)
{
    struct value value = random_value();
    model.has_value = !value_is_null(value);
    step((struct input){.type = INPUT_VALUE, .value = value});
}

// Sets parameters as a program may, with a higher version than the current ones.
static void set_random_params(void)
{
    struct params params = random_params();
    params.version += engine_params(bare.engine)->version + 1;
    step((struct input){.type = INPUT_PARAMS, .params = &params});
}

static void report_random_presence(void)
{
    step((struct input){.type = random_below(2) > 0 ? INPUT_PEER_GONE : INPUT_PEER_PRESENT,
                        .peer = {name_of(names[random_below(NAMES)]), random_below(3) * 1000}});
}

static void give_random_input(void)
{
    switch (random_below(20)) {
    case 0:
        model.up = !model.up;
        step((struct input){.type = model.up ? INPUT_LINK_UP : INPUT_LINK_DOWN});
        break;
    case 1:
        enable_or_disable();
        break;
    case 2:
        set_random_value();
        break;
    case 3:
        step(
            (struct input){.type = INPUT_ACK, .sent_ns = bare.now_ns - random_below(9) * NS_PER_S});
        break;
    case 4:
        set_random_params();
        break;
    case 5:
    case 6:
    case 7:
        step((struct input){.type = INPUT_TIMER});
        break;
    case 8:
    case 9:
        report_random_presence();
        break;
    case 10:
        step((struct input){.type = INPUT_HAND_OVER_TURN,
                            .name = name_of(names[random_below(NAMES)])});
        break;
    default:
        receive_random_message();
        break;
    }
}

// Only a node that is no member may join, and only a member may leave (H4).
static void check_member_event(const struct event *event)
{
    bool joins = event->type == EVENT_JOIN;
    for (int i = 0; i < NAMES; i++) {
        if (name_equal(event->who, name_of(names[i]))) {
            ck_assert_msg(model.members[i] != joins, "H4: %s", names[i]);
            model.members[i] = joins;
        }
    }
}

static void check_event(const struct event *event)
{
    bool begins = event->type == EVENT_TAG;
    bool ends = event->type == EVENT_UNTAG || event->type == EVENT_DETAG;
    if (begins || ends || event->type == EVENT_RENEW) {
        ck_assert_msg(model.tagged != begins, "I5: event %d while %d", event->type, model.tagged);
        model.tagged = !ends;
    } else if (event->type == EVENT_JOIN || event->type == EVENT_LEAVE) {
        check_member_event(event);
    }
}

static void check_sent_message(const struct message *m)
{
    bool is_last_vers = model.may_send_last_vers && m->type == MESSAGE_VERS;
    ck_assert_msg(model.up && (model.enabled || is_last_vers), "J2, J3: sent %d", m->type);
    model.may_send_last_vers &= !is_last_vers; // only one is allowed
    if (m->type == MESSAGE_VERS) {
        ck_assert_msg(m->unready == !(model.enabled && model.has_value), "J2: %d", m->unready);
    } else if (m->type == MESSAGE_PING) {
        ck_assert_msg(bare.now_ns - model.beacon_ns >= engine_params(bare.engine)->gap_ns, "W1");
        expect_name(m->history.names[0], "m");
        model.beacon_ns = bare.now_ns;
    }
}

static void check_effects(void)
{
    ck_assert_uint_le(bare.effects.count, EFFECTS_MAX);
    for (uint32_t i = 0; i < bare.effects.count; i++) {
        const struct effect *effect = &bare.effects.items[i];
        if (effect->type == EFFECT_EVENT) {
            check_event(&effect->event);
        } else if (effect->type == EFFECT_SEND) {
            check_sent_message(&effect->send);
        }
    }
    bare.effects.count = 0;
    model.may_send_last_vers = false;
    ck_assert_int_eq(engine_tagged_until_ns(bare.engine) != 0, model.tagged);
}

// Runs the timers that are due. A few steps must suffice to move the deadline into the future.
static void run_due_timers(void)
{
    for (int i = 0; i < 4 && engine_deadline_ns(bare.engine) <= bare.now_ns; i++) {
        step((struct input){.type = INPUT_TIMER});
        check_effects();
    }
    ck_assert_int_gt(engine_deadline_ns(bare.engine), bare.now_ns);
}

// Advances the clock to the deadline, or by a random time that may make the timer late.
static void let_time_pass(void)
{
    int64_t due_ns = engine_deadline_ns(bare.engine);
    uint32_t how = random_below(8);
    if (how < 4 && due_ns != NEVER && due_ns > bare.now_ns) {
        bare.now_ns = due_ns;
    } else if (how < 7) {
        bare.now_ns += random_below(1000) * (NS_PER_S / 1000);
    } else {
        bare.now_ns += random_below(30) * NS_PER_S;
    }
}

enum { SEEDS = 40 };

TEST(i7_random_inputs_break_no_invariant_of_the_engine, .loops = SEEDS)
{
    memset(model.members, 0, sizeof model.members);
    model.random = (uint64_t)_i;
    model.up = model.tagged = model.may_send_last_vers = false;
    model.enabled = model.has_value = true;
    model.beacon_ns = INT64_MIN / 2;
    bare.config.get_random = random_for_engine;
    bare.config.echoes = _i % 2 == 0;
    bare.config.keepalive_ns = _i % 3 * 6 * NS_PER_S;
    bare.engine = engine_init(bare.memory, &bare.config);
    for (int i = 0; i < 3000; i++) {
        let_time_pass();
        give_random_input();
        check_effects();
        run_due_timers();
    }
}
