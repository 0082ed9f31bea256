// SPDX-License-Identifier: MIT
// Tests the simulator's components one by one: the random generator, the event queue, the counter
// of slots, packets, the measure (which computes a run's statistics), and the trace. Times are in
// seconds. Each test starts with an empty world and an empty measure.

#include "harness/test.h"
#include "sim/observe/measure.h"
#include "sim/observe/trace.h"
#include "sim/world/event_heap.h"
#include "sim/world/prng.h"
#include "sim/world/sim_packet.h"
#include "sim/world/slots.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static int64_t ns(double seconds)
{
    return llround(seconds * 1e9);
}

// --- The random generator ------------------------------------------------------------------------

static void set_up(void);
static void tear_down(void);

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("Chance, queue, slots");

TEST(seed_determines_the_random_sequence)
{
    static const uint64_t bits_of_seed_1[] = {
        UINT64_C(0xe5fdc025e13eeed5), UINT64_C(0xe85028e6b31f8e7a), UINT64_C(0xa288ccdc266474e3)};
    struct prng generator = {1};
    for (int i = 0; i < 3; i++) {
        ck_assert_uint_eq(prng_bits(&generator), bits_of_seed_1[i]);
    }
    struct prng other = {2};
    ck_assert_uint_ne(prng_bits(&other), bits_of_seed_1[0]);
}

TEST(random_numbers_cover_exactly_their_range)
{
    struct prng generator = {1};
    bool below[6] = {false}, between[7] = {false};
    for (int i = 0; i < 1000; i++) {
        uint64_t number = prng_below(&generator, 6);
        int64_t place = prng_between(&generator, -3, 3) + 3;
        ck_assert(number < 6 && place >= 0 && place < 7);
        below[number] = between[place] = true;
    }
    for (int i = 0; i < 7; i++) {
        ck_assert(between[i] && (i == 6 || below[i]));
    }
    ck_assert_uint_eq(prng_below(&generator, 1), 0);
    ck_assert_int_eq(prng_between(&generator, 5, 5), 5);
}

static int count_successes(double share)
{
    struct prng generator = {1};
    int times = 0;
    for (int i = 0; i < 10000; i++) {
        times += prng_bernoulli(&generator, share);
    }
    return times;
}

TEST(bernoulli_trial_succeeds_at_its_probability)
{
    ck_assert_int_eq(count_successes(0), 0);
    ck_assert_int_eq(count_successes(1), 10000);
    ck_assert_int_ge(count_successes(0.25), 2400);
    ck_assert_int_le(count_successes(0.25), 2600);
}

// --- The event queue -----------------------------------------------------------------------------

TEST(queue_orders_by_time_and_then_by_insertion)
{
    static const int64_t times[] = {5, 3, 5, 1, 3, 5};
    static const uint32_t order[] = {3, 1, 4, 0, 2, 5};
    struct event_heap queue = {0};
    for (uint32_t i = 0; i < 6; i++) {
        event_heap_push(&queue, (struct heap_entry){.at_ns = times[i], .node = i});
    }
    for (int i = 0; i < 6; i++) {
        ck_assert_uint_eq(event_heap_pop(&queue).node, order[i]);
    }
    ck_assert_uint_eq(queue.count, 0);
    event_heap_free(&queue);
}

static struct heap_entry take_after(struct event_heap *queue, const struct heap_entry *last)
{
    struct heap_entry next = event_heap_pop(queue);
    ck_assert_int_ge(next.at_ns, last->at_ns);
    ck_assert(next.at_ns > last->at_ns || next.order > last->order || last->at_ns == 0);
    return next;
}

// Pushes two entries for each one that it pops, and then empties the queue. Many entries have the
// same time.
TEST(the_queue_stays_in_order_while_it_is_used)
{
    struct event_heap queue = {0};
    struct prng generator = {1};
    struct heap_entry last = {0};
    for (int i = 0; i < 1000; i++) {
        for (int j = 0; j < 2; j++) {
            int64_t wait_ns = prng_between(&generator, 1, 20);
            event_heap_push(&queue, (struct heap_entry){.at_ns = last.at_ns + wait_ns});
        }
        last = take_after(&queue, &last);
    }
    ck_assert_uint_eq(queue.count, 1000);
    while (queue.count > 0) {
        last = take_after(&queue, &last);
    }
    event_heap_free(&queue);
}

// --- Slots -------------------------------------------------------------------------------------

// With a cycle of 10 s and a gap of 1.5 s, a beacon begins a new slot only from 7 s after the start
// of the last one. An earlier beacon counts as a collision.
TEST(early_beacon_is_a_collision_and_begins_no_slot)
{
    struct slots slots = {0};
    ck_assert(slots_beacon(&slots, &params_default, ns(1)));
    ck_assert(!slots_beacon(&slots, &params_default, ns(7.999)));
    ck_assert(slots_beacon(&slots, &params_default, ns(8)));
    ck_assert(slots_beacon(&slots, &params_default, ns(18)));
    ck_assert_uint_eq(slots.count, 3);
    ck_assert_uint_eq(slots.beacons, 4);
    ck_assert_uint_eq(slots.collided, 1);
    ck_assert(!slots.is_collided);
}

TEST(renewal_of_a_lone_node_begins_a_slot_in_a_long_cycle)
{
    struct slots slots = {0};
    struct params params = params_default;
    params.cycle_ns = ns(4000); // the slack is then 4.075 s
    ck_assert(slots_beacon(&slots, &params, ns(1)));
    ck_assert(!slots_beacon(&slots, &params, ns(3980)));
    ck_assert(slots_beacon(&slots, &params, ns(1 + 4000 - 1.5 - 8.15)));
}

TEST(beacon_after_an_early_end_begins_a_new_slot)
{
    struct slots slots = {0};
    slots_beacon(&slots, &params_default, ns(1));
    slots_end(&slots);
    ck_assert(slots_beacon(&slots, &params_default, ns(2)));
    ck_assert(!slots_beacon(&slots, &params_default, ns(3)));
    ck_assert_uint_eq(slots.count, 2);
    ck_assert_uint_eq(slots.collided, 1);
}

TEST(slot_with_many_beacons_counts_as_one_collision)
{
    struct slots slots = {0};
    for (int i = 0; i < 4; i++) {
        slots_beacon(&slots, &params_default, ns(1 + 0.1 * i));
    }
    ck_assert_uint_eq(slots.count, 1);
    ck_assert_uint_eq(slots.collided, 1);
    ck_assert_int_eq(slots.begun_ns, ns(1));
}

// --- Packets -----------------------------------------------------------------------------------

CASE("Packets");

TEST(delayed_link_up_changes_no_limit_of_the_link)
{
    struct sim_packet *packet = sim_packet_new_control(INPUT_LINK_UP);
    const struct input input = sim_packet_input(packet);
    ck_assert_int_eq(input.type, INPUT_LINK_UP);
    ck_assert_int_eq(input.limits.keepalive_ns, 0);
    ck_assert_uint_eq(input.limits.packet_max, 0);
    ck_assert_uint_eq(input.limits.view_max, 0);
    ck_assert_uint_eq(input.limits.reported_nodes, 0);
    sim_packet_unref(packet);
}

TEST(presence_notification_names_its_peer)
{
    const enum input_type types[] = {INPUT_PEER_PRESENT, INPUT_PEER_GONE};
    const struct peer peer = {name_of("a"), 7};
    for (size_t i = 0; i < sizeof types / sizeof *types; i++) {
        struct sim_packet *packet = sim_packet_new_presence(&peer, types[i]);
        const struct input input = sim_packet_input(packet);
        ck_assert_int_eq(input.type, types[i]);
        ck_assert(name_equal(input.peer.name, peer.name));
        ck_assert_uint_eq(input.peer.incarnation, 7);
        sim_packet_unref(packet);
    }
}

// --- The measure, fed with invented events of real nodes -----------------------------------------

CASE("The measure");

static struct world *w;
static struct measure *measure;
static struct run_stats figures;

static void set_up(void)
{
    const struct world_config config = {.seed = 1, .params = params_default};
    w = world_new(&config);
    measure = measure_new();
    figures = (struct run_stats){0};
}

static void tear_down(void)
{
    measure_free(measure);
    world_free(w);
}

static void observe(double at, enum world_event_type type, int node, const struct effect *effect)
{
    const struct world_event observed = {type, ns(at), node, effect, -1};
    measure_observe(measure, &observed);
}

static void report(double at, int node, const struct event *event)
{
    const struct effect effect = {.type = EFFECT_EVENT, .event = *event};
    observe(at, WORLD_EFFECT, node, &effect);
}

static void begin_turn(double at, int node, double until)
{
    report(at, node, &(struct event){.type = EVENT_TAG, .until_ns = ns(until)});
}

static void untag(double at, int node)
{
    report(at, node, &(struct event){.type = EVENT_UNTAG});
}

static void transmit(double at, int node, const struct message *message)
{
    const struct effect effect = {.type = EFFECT_SEND, .send = *message};
    observe(at, WORLD_EFFECT, node, &effect);
}

static void beacon(double at, int node)
{
    static const uint8_t zero[] = {0};
    static const char *const names[] = {"n0", "n1"};
    struct message m = {.type = MESSAGE_PING, .value = {zero, 1}, .node = name_of(names[node])};
    m.history = (struct history){2, {name_of(names[node]), name_of(names[1 - node])}};
    transmit(at, node, &m);
}

static void slot(double at, int node, const char *first, const char *second)
{
    struct event event = {.type = EVENT_SLOT, .ring = {1, {name_of(first)}}};
    if (second != NULL) {
        event.ring.names[event.ring.count++] = name_of(second);
    }
    report(at, node, &event);
}

// Begins a run with nodes "n0", "n1" and so on, which start at 1 s.
static void begin(int count)
{
    measure_begin(measure, w, &params_default);
    while (world_count(w) < count) {
        char name[16];
        snprintf(name, sizeof name, "n%d", world_count(w));
        world_start(w, world_add(w, name, 0));
    }
    for (int i = 0; i < count; i++) {
        observe(1, WORLD_STARTED, i, NULL);
    }
}

static void end(double at)
{
    measure_end(measure, ns(at));
    measure_stats(measure, &figures);
}

static void assert_distribution(const struct distribution *actual, struct distribution expected)
{
    ck_assert_uint_eq(actual->count, expected.count);
    ck_assert_double_eq_tol(actual->min, expected.min, 1e-9);
    ck_assert_double_eq_tol(actual->median, expected.median, 1e-9);
    ck_assert_double_eq_tol(actual->p99, expected.p99, 1e-9);
    ck_assert_double_eq_tol(actual->max, expected.max, 1e-9);
}

// There is one turn holder from 3 to 5 s, two until 7 s, one until 11 s, and none until 13 s. The
// turn that ends at 11 s expires without an event.
TEST(measure_divides_the_time_by_the_number_of_holders)
{
    begin(2);
    begin_turn(3, 0, 11);
    begin_turn(5, 1, 12);
    untag(7, 1);
    end(13);
    ck_assert_double_eq_tol(figures.tagged_share[0], 0.2, 1e-9);
    ck_assert_double_eq_tol(figures.tagged_share[1], 0.6, 1e-9);
    ck_assert_double_eq_tol(figures.tagged_share[2], 0.2, 1e-9);
    ck_assert_double_eq_tol(figures.virtual_s, 12, 1e-9);
}

// The takeovers take 0.01 to 2 s, in a scattered order.
TEST(measure_gives_the_distribution_of_its_samples)
{
    begin(2);
    for (int i = 0; i < 200; i++) {
        double at = 10 * i + 10;
        begin_turn(at, 0, at + 8);
        observe(at + 1, WORLD_KILLED, 0, NULL);
        begin_turn(at + 1 + (i * 7 % 200 + 1) / 100.0, 1, at + 8);
        untag(at + 5, 1);
    }
    end(2010);
    assert_distribution(&figures.takeover_s, (struct distribution){200, 0.01, 1, 1.98, 2});
    assert_distribution(&figures.first_tag_s, (struct distribution){1, 9, 9, 9, 9});
    assert_distribution(&figures.turns, (struct distribution){2, 200, 200, 200, 200});
    ck_assert_uint_eq(figures.heal_s.count, 0);
}

TEST(measure_accumulates_several_runs)
{
    for (int i = 0; i < 3; i++) {
        begin(1);
        begin_turn(2 + i, 0, 10);
        untag(6, 0);
        end(11);
    }
    assert_distribution(&figures.first_tag_s, (struct distribution){3, 1, 2, 3, 3});
    ck_assert_double_eq_tol(figures.virtual_s, 30, 1e-9);
    ck_assert_double_eq_tol(figures.tagged_share[1], (4 + 3 + 2) / 24.0, 1e-9);
}

TEST(the_measure_counts_slots_when_the_rings_are_full)
{
    begin(2);
    beacon(2, 0);
    beacon(2.5, 1);
    slot(4, 0, "n0", NULL);
    beacon(11, 1);
    slot(13, 0, "n1", "n0");
    slot(13, 1, "n1", "n0");
    beacon(20, 0);
    beacon(29, 1);
    beacon(29.1, 0);
    end(38);
    ck_assert_uint_eq(figures.ring_full_slots, 2);
    ck_assert_uint_eq(figures.slots, 2);
    ck_assert_uint_eq(figures.beacons, 3);
    ck_assert_uint_eq(figures.collided, 1);
}

TEST(measure_reports_no_fill_time_while_one_ring_is_not_full)
{
    begin(2);
    beacon(2, 0);
    slot(4, 0, "n0", "n1");
    slot(4, 1, "n0", NULL);
    end(10);
    ck_assert_uint_eq(figures.ring_full_slots, 0);
}

// A partition has healed when all nodes have the same latest sender, even if the rest of their
// rings differs.
TEST(measure_times_the_healing_of_a_partition)
{
    begin(2);
    slot(4, 0, "n0", NULL);
    slot(4, 1, "n1", NULL);
    measure_heal(measure, ns(5));
    slot(8, 0, "n0", "n1");
    slot(9.5, 0, "n1", "n0");
    slot(12, 1, "n1", "n0");
    end(20);
    assert_distribution(&figures.heal_s, (struct distribution){1, 4.5, 4.5, 4.5, 4.5});
}

static void settle(double at, int node, size_t total)
{
    report(at, node, &(struct event){.type = EVENT_SETTLED, .index = 1, .roster.count = total});
}

// The time runs from the last change until each running node has an index in a list of just the
// running nodes.
TEST(measure_times_the_wait_until_all_nodes_have_an_index)
{
    begin(3);
    settle(15, 0, 3);
    settle(16, 1, 3);
    settle(18, 2, 3);
    settle(19, 2, 3); // no change, so no sample
    world_kill(w, 2);
    observe(20, WORLD_KILLED, 2, NULL);
    settle(30, 0, 2); // node 1 still has its old index
    report(31, 1, &(struct event){.type = EVENT_SETTLING});
    settle(41, 1, 2);
    end(50);
    assert_distribution(&figures.settled_s, (struct distribution){2, 17, 17, 21, 21});
}

TEST(measure_times_the_indexes_within_each_partition)
{
    begin(2);
    settle(15, 0, 2);
    settle(15, 1, 2);
    world_set_partition(w, 1, 1);
    observe(20, WORLD_MOVED, 1, NULL);
    settle(32, 0, 1);
    settle(34, 1, 1);
    end(50);
    assert_distribution(&figures.settled_s, (struct distribution){2, 14, 14, 14, 14});
}

TEST(measure_ignores_an_index_that_was_given_up)
{
    begin(2);
    settle(15, 0, 2);
    report(16, 0, &(struct event){.type = EVENT_SETTLING});
    settle(17, 1, 2);
    end(50);
    ck_assert_uint_eq(figures.settled_s.count, 0);
}

// The three messages are encoded in 16, 91 and 38 bytes. Two nodes run for one day.
TEST(the_measure_counts_bytes)
{
    struct message vers = {.type = MESSAGE_VERS, .node = name_of("n0"), .params = params_default};
    vers.params.n_hosts = 100;
    begin(2);
    transmit(2, 0, &(struct message){.type = MESSAGE_INIT, .node = name_of("n0")});
    transmit(2, 0, &vers);
    beacon(3, 0);
    end(86401);
    ck_assert_double_eq_tol(figures.bytes_per_day, (16 + 91 + 38) / 2.0, 1e-9);
}

TEST(measure_without_a_run_reports_zeros)
{
    measure_stats(measure, &figures);
    ck_assert_uint_eq(figures.first_tag_s.count, 0);
    ck_assert_uint_eq(figures.slots, 0);
    ck_assert_double_eq(figures.tagged_share[0], 0);
    ck_assert_double_eq(figures.bytes_per_day, 0);
}

// --- The trace ---------------------------------------------------------------------------------

CASE("The trace");

static void watch(void *context, const struct world_event *observed)
{
    struct trace **trace = context;
    trace_observe(*trace, observed);
}

// Runs a world of two nodes until 100 s, and hashes its trace.
static void trace_of(uint64_t seed, FILE *out, char hex[TRACE_HASH_HEX])
{
    struct trace *trace = NULL;
    const struct world_config config = {.seed = seed,
                                        .params = params_default,
                                        .latency.max_ns = NS_PER_S / 10,
                                        .watch = watch,
                                        .watch_context = &trace};
    struct world *world = world_new(&config);
    trace = trace_new(world, out);
    world_start(world, world_add(world, "a", 0));
    world_start(world, world_add(world, "b", 0));
    world_run(world, 100 * NS_PER_S);
    trace_hash(trace, hex);
    trace_free(trace);
    world_free(world);
}

TEST(equal_worlds_have_equal_traces)
{
    char one[TRACE_HASH_HEX], same[TRACE_HASH_HEX], other[TRACE_HASH_HEX];
    trace_of(1, NULL, one);
    trace_of(1, NULL, same);
    trace_of(2, NULL, other);
    ck_assert_uint_eq(strlen(one), TRACE_HASH_HEX - 1);
    ck_assert_str_eq(one, same);
    ck_assert_str_ne(one, other);
}

TEST(printing_a_trace_does_not_change_its_hash)
{
    char hex[TRACE_HASH_HEX], quiet[TRACE_HASH_HEX], *text = NULL;
    size_t len = 0;
    FILE *out = open_memstream(&text, &len);
    trace_of(1, out, hex);
    trace_of(1, NULL, quiet);
    fclose(out);
    ck_assert_str_eq(hex, quiet);
    static const char begin[] =
        "1.000000 a * started\n1.000000 a setup 0 by a\n1.000000 a > init\n";
    ck_assert_msg(strncmp(text, begin, strlen(begin)) == 0, "%.100s", text);
    ck_assert_ptr_nonnull(strstr(text, " a tag slot="));
    free(text);
}

// Returns the lines that trace_print_last() prints, to be freed.
static char *last_lines(const struct trace *trace)
{
    char *text = NULL;
    size_t len = 0;
    FILE *out = open_memstream(&text, &len);
    trace_print_last(trace, out);
    fclose(out);
    return text;
}

static void ck_last_lines(const struct trace *trace, const char *expected)
{
    char *text = last_lines(trace);
    ck_assert_str_eq(text, expected);
    free(text);
}

TEST(trace_keeps_its_last_50_lines)
{
    struct trace *trace = trace_new(w, NULL);
    char expected[50 * 32], text[16];
    size_t used = 0;
    ck_last_lines(trace, "");
    for (int i = 1; i <= 62; i++) {
        snprintf(text, sizeof text, "line %d", i);
        trace_add_line(trace, ns(i + 0.25), "-", text);
        if (i == 1) {
            ck_last_lines(trace, "1.250000 - line 1\n");
        }
        if (i > 62 - TRACE_LAST_LINES) {
            used += (size_t)snprintf(expected + used, sizeof expected - used,
                                     "%d.250000 - line %d\n", i, i);
        }
    }
    ck_last_lines(trace, expected);
    trace_free(trace);
}

TEST(trace_truncates_a_long_line)
{
    struct trace *trace = trace_new(w, NULL);
    char text[1001] = {0};
    memset(text, 'x', sizeof text - 1);
    trace_add_line(trace, 0, "-", text);
    char *last = last_lines(trace);
    ck_assert_uint_eq(strlen(last), 511 + 1);
    ck_assert_int_eq(strncmp(last, "0.000000 - xxx", 14), 0);
    free(last);
    trace_free(trace);
}

TEST(trace_names_each_action_on_a_node)
{
    struct trace *trace = trace_new(w, NULL);
    world_add(w, "a", 0);
    world_set_partition(w, 0, 3);
    for (int type = WORLD_STARTED; type <= WORLD_NOTIFIED_GONE; type++) {
        trace_observe(trace, &(struct world_event){(enum world_event_type)type, 0, 0, NULL, -1});
    }
    ck_last_lines(trace, "0.000000 a * started\n0.000000 a * killed\n0.000000 a * frozen\n"
                         "0.000000 a * thawed\n0.000000 a * cut off\n0.000000 a * back\n"
                         "0.000000 a * deaf\n0.000000 a * hears\n0.000000 a * unheard\n"
                         "0.000000 a * heard\n0.000000 a * parted\n"
                         "0.000000 a * link up\n0.000000 a * link down\n0.000000 a * island 3\n"
                         "0.000000 a * value\n0.000000 a * enabled\n0.000000 a * disabled\n"
                         "0.000000 a * parameters\n0.000000 a * gives\n"
                         "0.000000 a * away\n0.000000 a * drained\n"
                         "0.000000 a * hinted\n");
    trace_free(trace);
}
