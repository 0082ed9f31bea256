// SPDX-License-Identifier: MIT
// Replay protection (K2 to K6) in virtual time, between nodes whose clocks are decades apart.
#include <stdio.h>
#include <stdlib.h>

#include "base/util/time_units.h"
#include "harness/test.h"
#include "lib/seal/replay_guard.h"
#include "lib/seal/replay_window.h"

#define MS NS_PER_MS
#define YEAR_S INT64_C(31557600)

enum { NODES = 3, LOG_MAX = 20000, CAPACITY = 8 };

// A gap of 1 s and a cycle of 5 s: packets may be 15 s late.
#define GAP_NS NS_PER_S
#define CYCLE_NS (5 * NS_PER_S)

struct node {
    struct replay_guard *guard; // NULL: not running
    const char *name;
    uint64_t incarnation;
    uint32_t blocks;
    int64_t wall_offset_s, started_ns;
    int gone; // failed checks
    uint32_t dropped;
};

// Every packet that was ever sent, as an eavesdropper would record it.
struct packet {
    struct seal_header header;
    int64_t sent_ns;
    size_t len; // 0: not a handshake
    uint8_t bytes[300];
    uint64_t accepted_by[NODES]; // the incarnation that has accepted the packet
};

static struct node nodes[NODES], *const a = &nodes[0], *const b = &nodes[1], *const c = &nodes[2];
static struct packet sent[LOG_MAX];
static int sent_count, handshakes, accepted;
static int64_t now_ns;
static uint64_t incarnations, random_state;
static bool is_connected; // sent packets arrive at once

static struct guard_time time_of(const struct node *node)
{
    return (struct guard_time){now_ns, now_ns / NS_PER_S + node->wall_offset_s, GAP_NS, CYCLE_NS,
                               GAP_NS};
}

// The invariant of all tests: a process accepts a packet at most once, and none from before its
// start (give or take a mark) or that is older than a response and a delay can make it.
static void note_accepted(const struct node *node, int index)
{
    struct packet *packet = &sent[index];
    ck_assert_uint_ne(packet->accepted_by[node - nodes], node->incarnation);
    ck_assert_int_ge(packet->sent_ns, node->started_ns - 50 * MS);
    ck_assert_int_le(now_ns - packet->sent_ns, 32 * NS_PER_S);
    packet->accepted_by[node - nodes] = node->incarnation;
    accepted++;
}

static enum guard_verdict deliver(struct node *node, int index)
{
    const struct guard_time time = time_of(node);
    const struct packet *packet = &sent[index];
    struct guard_packet plain = {.bytes = (const uint8_t *)&index, .len = sizeof index};
    struct handshake handshake;
    enum guard_verdict verdict;
    if (packet->len > 0) {
        ck_assert(handshake_read(&handshake, packet->bytes, packet->len));
        verdict = guard_receive_handshake(node->guard, &time, &packet->header, &handshake);
    } else {
        verdict = guard_receive(node->guard, &time, &packet->header, &plain);
        if (verdict == GUARD_ACCEPT) {
            note_accepted(node, index);
        }
    }
    while (guard_release(node->guard, &plain)) {
        int released;
        memcpy(&released, plain.bytes, sizeof released);
        note_accepted(node, released);
    }
    return verdict;
}

static int transmit(struct node *node, const struct handshake *handshake)
{
    const struct guard_time time = time_of(node);
    int index = sent_count++;
    ck_assert_int_lt(index, LOG_MAX);
    sent[index] = (struct packet){
        .header = guard_next_header(node->guard, &time), .sent_ns = now_ns, .bytes = {0xa0}};
    if (handshake != NULL) {
        sent[index].len = handshake_write(handshake, index % 2 == 0, sent[index].bytes, 1);
        handshakes++;
    }
    for (int i = 0; i < NODES && is_connected; i++) {
        if (nodes[i].guard != NULL && &nodes[i] != node) {
            deliver(&nodes[i], index);
        }
    }
    return index;
}

static int say(struct node *node)
{
    return transmit(node, NULL);
}

static int say_unheard(struct node *node)
{
    is_connected = false;
    int index = say(node);
    is_connected = true;
    return index;
}

static bool has_accepted(const struct node *node, int index)
{
    return sent[index].accepted_by[node - nodes] == node->incarnation;
}

static void run_timer(struct node *node)
{
    const struct guard_time time = time_of(node);
    struct guard_failure failure;
    struct handshake handshake;
    bool is_welcome;
    if (node->guard == NULL || guard_deadline_ns(node->guard) > now_ns) {
        return;
    }
    while (guard_expire(node->guard, &time, &failure)) {
        node->gone += failure.gone[0] != '\0';
        node->dropped += failure.dropped;
    }
    if (guard_write(node->guard, &time, CAPACITY, &handshake, &is_welcome)) {
        transmit(node, &handshake);
    }
}

static void run(int64_t span_ns)
{
    for (int64_t end_ns = now_ns + span_ns; now_ns < end_ns; now_ns += 10 * MS) {
        for (int i = 0; i < NODES; i++) {
            run_timer(&nodes[i]);
        }
    }
}

static void stop(struct node *node)
{
    guard_free(node->guard);
    node->guard = NULL;
}

static void open_guard(struct node *node, bool hears_itself)
{
    const struct guard_time time = time_of(node);
    stop(node);
    node->guard = guard_new(
        &(struct guard_config){node->incarnation, node->name, hears_itself, &node->blocks}, &time);
}

static void start(struct node *node)
{
    const struct guard_time time = time_of(node);
    struct handshake hello;
    node->incarnation = ++incarnations;
    node->blocks = 0;
    node->started_ns = now_ns;
    open_guard(node, false);
    guard_link_up(node->guard, &time, &hello);
    transmit(node, &hello);
}

static void set_up(void)
{
    *a = (struct node){.name = "a", .wall_offset_s = 56 * YEAR_S};
    *b = (struct node){.name = "b", .wall_offset_s = 0};
    *c = (struct node){.name = "c", .wall_offset_s = 100 * YEAR_S};
    now_ns = 1000 * NS_PER_S;
    sent_count = accepted = 0;
    is_connected = true;
    start(a);
    start(b);
    run(5 * NS_PER_S);
    handshakes = 0;
}

static void tear_down(void)
{
    for (int i = 0; i < NODES; i++) {
        stop(&nodes[i]);
    }
}

// --- K2: counters --------------------------------------------------------------------------------

FIXTURE(.set_up = set_up, .tear_down = tear_down, .timeout_s = 60);
CASE("replay guard");

TEST(a_packet_is_accepted_once)
{
    int index = say(a);
    ck_assert(has_accepted(b, index));
    ck_assert_int_eq(deliver(b, index), GUARD_REPLAY);
}

TEST(reordered_packets_are_accepted_within_the_window)
{
    int first = sent_count, last = first + REPLAY_WINDOW_BITS + 5;
    while (sent_count <= last) {
        say_unheard(a);
    }
    for (int i = last; i >= first; i--) {
        ck_assert_int_eq(deliver(b, i),
                         last - i < REPLAY_WINDOW_BITS ? GUARD_ACCEPT : GUARD_REPLAY);
        ck_assert_int_eq(deliver(b, i), GUARD_REPLAY);
    }
    for (int i = 0; i < 3 * REPLAY_WINDOW_BITS; i++) {
        ck_assert(has_accepted(b, say(a)));
    }
}

TEST(an_overtaken_packet_expires, .loops = 3)
{
    int index = say_unheard(a);
    for (int i = 0; i < (_i == 0 ? 9 : 25); i++) {
        if (i == 0 || _i < 2) {
            say(a);
        }
        run(100 * MS);
    }
    ck_assert_int_eq(deliver(b, index), _i == 0 ? GUARD_ACCEPT : GUARD_REPLAY);
}

TEST(an_own_packet_counts_once_where_it_is_echoed)
{
    int earlier = say(a);
    ck_assert_int_eq(deliver(a, earlier), GUARD_DEFER);
    open_guard(a, true); // a rejoin
    int index = say(a);
    ck_assert(has_accepted(b, index));
    ck_assert_int_eq(deliver(a, earlier), GUARD_DEFER);
    ck_assert_int_eq(deliver(a, index), GUARD_ACCEPT);
    ck_assert_int_eq(deliver(a, index), GUARD_DEFER);
}

// --- K3: challenges ------------------------------------------------------------------------------

TEST(a_newcomer_needs_one_handshake_from_each_member)
{
    start(c);
    int first = say(c), answer = say(a);
    ck_assert(!has_accepted(a, first));
    run(50 * MS);
    ck_assert(has_accepted(a, first) && has_accepted(b, first) && has_accepted(c, answer));
    run(10 * NS_PER_S);
    ck_assert_int_eq(handshakes, 1 + 2 + 1);
}

// Silence is no departure: most members of a large group send nothing for many cycles.
TEST(departed_processes_do_not_delay_a_join, .loops = 2)
{
    enum { VISITORS = 100 };
    bool is_departure = _i == 1;
    char name[8];
    stop(a);
    c->name = name;
    for (int i = 0; i < VISITORS; i++) {
        snprintf(name, sizeof name, "c%d", i);
        start(c);
        run(5 * NS_PER_S);
        ck_assert(has_accepted(b, say(c)));
        stop(c);
        if (is_departure) {
            guard_note_departure(b->guard, name_of(name));
        }
    }
    ck_assert_int_eq(guard_is_crowded(b->guard), !is_departure);
    start(a);
    int index = say(b);
    run(is_departure ? 50 * MS : 5 * NS_PER_S);
    ck_assert(has_accepted(a, index));
}

TEST(a_departed_process_counts_again_when_it_sends)
{
    enum { OTHERS = 15 }; // with `a`, the smallest crowd
    char name[8];
    c->name = name;
    for (int i = 0; i < OTHERS; i++) {
        snprintf(name, sizeof name, "c%d", i);
        start(c);
        run(NS_PER_S);
    }
    ck_assert(guard_is_crowded(b->guard));
    guard_note_departure(b->guard, name_of("a"));
    ck_assert(!guard_is_crowded(b->guard));
    ck_assert(has_accepted(b, say(a)));
    guard_note_departure(b->guard, name_of("nobody")); // counts again
    ck_assert(guard_is_crowded(b->guard));
}

TEST(an_idle_group_sends_no_handshake, .loops = 2)
{
    for (int hour = 0; hour < 1000; hour++) {
        now_ns += 3600 * NS_PER_S;
        a->wall_offset_s += _i == 0 ? 2 : -2; // 555 ppm
        ck_assert(has_accepted(b, say(a)) && has_accepted(a, say(b)));
        run(20 * MS);
    }
    ck_assert_int_eq(handshakes, 0);
}

TEST(a_lost_handshake_is_repeated)
{
    is_connected = false;
    start(c);
    int index = say(c);
    deliver(a, index);
    run(GAP_NS * 3 / 4);
    is_connected = true;
    run(GAP_NS / 2);
    ck_assert(has_accepted(a, index));
}

// The recording includes the handshakes. Its senders are alive in one run, and dead in the other.
TEST(a_recording_means_nothing_to_a_new_process, .loops = 2)
{
    say(a);
    say(b);
    run(100 * MS);
    int recorded = sent_count;
    if (_i == 1) {
        stop(a);
    }
    accepted = 0;
    is_connected = false;
    start(b);
    is_connected = true;
    for (int round = 0; round < 2; round++) {
        for (int i = 0; i < recorded; i++) {
            deliver(b, round == 0 ? recorded - 1 - i : i);
        }
        run(5 * NS_PER_S);
    }
    ck_assert_int_eq(accepted, 0);
    ck_assert_uint_eq(b->dropped, _i == 1 ? 2 : 1);
    ck_assert_int_eq(guard_deadline_ns(b->guard), INT64_MAX);
}

TEST(packets_missed_in_an_outage_cannot_be_replayed)
{
    struct handshake hello;
    guard_link_down(b->guard);
    int missed = say_unheard(a);
    run(100 * MS);
    const struct guard_time time = time_of(b);
    guard_link_up(b->guard, &time, &hello);
    transmit(b, &hello);
    deliver(b, missed);
    int index = say(a);
    run(20 * MS);
    ck_assert(!has_accepted(b, missed) && has_accepted(b, index));
}

TEST(a_withheld_response_expires, .loops = 2)
{
    is_connected = false;
    start(c);
    deliver(a, sent_count - 1);
    run(10 * MS);
    int response = sent_count - 1;
    stop(a);
    run((_i == 0 ? 14 : 16) * NS_PER_S);
    ck_assert_int_eq(deliver(c, response), _i == 0 ? GUARD_ACCEPT : GUARD_DEFER);
}

// --- K4 and K5: delays, clocks and restarts ------------------------------------------------------

TEST(a_withheld_packet_expires, .loops = 2)
{
    int index = say_unheard(a);
    run((_i == 0 ? 14 : 17) * NS_PER_S);
    deliver(b, index);
    run(5 * NS_PER_S);
    ck_assert_int_eq(has_accepted(b, index), _i == 0);
    ck_assert(has_accepted(b, say(a)));
}

TEST(a_clock_step_loses_no_packet, .loops = 2)
{
    a->wall_offset_s += _i == 0 ? 30 * YEAR_S : -30 * YEAR_S;
    int index = say(a);
    ck_assert(has_accepted(a, say(b)));
    run(20 * MS);
    ck_assert(has_accepted(b, index) && has_accepted(b, say(a)));
    ck_assert_int_eq(handshakes, 2);
}

TEST(a_restart_retires_the_earlier_process)
{
    int index = say_unheard(a);
    start(a);
    run(100 * MS);
    deliver(b, index);
    run(5 * NS_PER_S);
    ck_assert(!has_accepted(b, index));
}

// The two responses arrive in either order.
TEST(a_delayed_response_does_not_replace_a_later_process, .loops = 2)
{
    is_connected = false;
    start(c);
    int hello = sent_count - 1;
    deliver(a, hello);
    run(10 * MS);
    int old_response = sent_count - 1, old_packet = say(a);
    start(a);
    deliver(a, hello);
    run(10 * MS);
    int new_response = sent_count - 1, new_packet = say(a);
    deliver(c, _i == 0 ? new_response : old_response);
    deliver(c, new_packet);
    deliver(c, _i == 0 ? old_response : new_response);
    is_connected = true;
    run(_i * 100 * MS);
    ck_assert(has_accepted(c, new_packet));
    deliver(c, old_packet);
    ck_assert(has_accepted(c, say(a)));
    run(5 * NS_PER_S);
    ck_assert(!has_accepted(c, old_packet));
}

TEST(two_live_processes_of_one_name_are_both_heard)
{
    c->name = "a";
    start(c);
    for (int i = 0; i < 3; i++) {
        int first = say(a), second = say(c);
        handshakes = 0;
        run(NS_PER_S);
        ck_assert(has_accepted(b, first) && has_accepted(b, second));
    }
    ck_assert_int_eq(handshakes, 0);
}

// --- K6: checks ----------------------------------------------------------------------------------

static void report_gone(struct node *to, const char *name)
{
    const struct guard_time time = time_of(to);
    guard_check(to->guard, &time, name_of(name));
}

TEST(a_false_report_changes_nothing)
{
    for (int i = 0; i < 300; i++) {
        report_gone(b, "a");
        ck_assert(has_accepted(b, say(a)));
        run(10 * MS);
    }
    run(5 * NS_PER_S);
    ck_assert_int_eq(b->gone, 0);
}

TEST(a_true_report_is_confirmed_after_two_gaps)
{
    int in_flight = say_unheard(a);
    stop(a);
    report_gone(b, "a");
    run(GAP_NS);
    report_gone(b, "a");
    deliver(b, in_flight);
    run(GAP_NS - 20 * MS);
    ck_assert_int_eq(b->gone, 0);
    run(50 * MS);
    ck_assert_int_eq(b->gone, 1);
}

TEST(an_earlier_response_does_not_pass_a_check)
{
    is_connected = false;
    report_gone(b, "a");
    run(10 * MS);
    deliver(a, sent_count - 1);
    run(10 * MS);
    int response = sent_count - 1;
    stop(a);
    guard_link_down(b->guard);
    report_gone(b, "a");
    deliver(b, response);
    run(3 * GAP_NS);
    ck_assert_int_eq(b->gone, 1);
}

// --- Bounds and random attacks -------------------------------------------------------------------

TEST(replays_of_many_processes_evict_no_member)
{
    int index = say(a), forged = sent_count++;
    for (uint64_t i = 0; i < 5000; i++) {
        sent[forged] = (struct packet){.header = {1000000 + i, 1, 0}};
        now_ns++;
        deliver(b, forged);
    }
    ck_assert_int_eq(deliver(b, index), GUARD_REPLAY);
    ck_assert(has_accepted(b, say(a)));
}

TEST(a_truncated_handshake_is_rejected)
{
    struct handshake handshake = {.name = "a", .count = handshake_capacity("a", 200)};
    uint8_t packet[201] = {0xa0};
    size_t len = handshake_write(&handshake, false, packet, 1);
    ck_assert_uint_gt(len + 24, sizeof packet);
    for (size_t i = 0; i <= len; i++) {
        ck_assert_int_eq(handshake_read(&handshake, packet, i), i == len);
    }
}

static int below(int limit)
{
    return (int)(hash_mix(++random_state) % (uint64_t)limit);
}

// The attacker owns the network: any recorded packet may reach any node at any time.
TEST(no_schedule_breaks_the_invariant, .loops = 20)
{
    random_state = (uint64_t)_i << 32;
    start(c);
    for (int step = 0; step < 3000; step++) {
        struct node *node = &nodes[below(NODES)];
        int action = below(100), recent = sent_count < 12 ? sent_count : 12;
        is_connected = below(3) == 0;
        if (action < 1) {
            start(node);
        } else if (action < 2) {
            run(below(40) * NS_PER_S);
        } else if (action < 4) {
            report_gone(node, nodes[below(NODES)].name);
        } else if (action < 30) {
            say(node);
        } else {
            deliver(node, sent_count - 1 - below(action < 70 ? recent : sent_count));
        }
        run(below(10) * 10 * MS);
    }
    is_connected = true;
    run(5 * NS_PER_S);
    int index = say(a);
    run(100 * MS);
    ck_assert(has_accepted(b, index) && has_accepted(c, index));
}
