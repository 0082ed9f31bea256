// SPDX-License-Identifier: MIT
// Tests how nodes agree on one set of parameters, such as the cycle and the gap (rule V1 in
// doc/protocol/beacons.md): which set wins, which node responds to a losing set and when, and how a
// new set takes effect.
//
// Each test drives one engine, the node m, through script.h, which also explains the transcripts.
// Times are in seconds. m starts with version 5, a cycle of 10 s and a gap of 1.5 s. In a
// transcript, "> vers 5" means that m sends its set of version 5, "setup 6 by y" that it adopts y's
// version 6, and "V1: y" that it rejects y's set.
//
// A node is listening after it has connected, while it looks for a running group. It is pending
// during the gap after its beacon, and holding while it then has the turn. An outsider is a node
// that is not on the ring. A locked node accepts no set from other nodes. A Python node runs the
// Python library asyncactor instead of actord. "Run 1" is the run of a looped test in which `_i` is
// 1.

#include "harness/test.h"
#include "script.h"

#include <string.h>

#define COUNT(table) ((int)(sizeof(table) / sizeof *(table)))

static struct script *s;
static struct params initial_set; // m's parameters at its start

static void set_up(void)
{
    s = script_new();
    script_config(s)->params.version = 5;
    initial_set = script_config(s)->params;
}

static void tear_down(void)
{
    script_free(s);
}

// --- Helpers -----------------------------------------------------------------------------------

static void given_listening(void)
{
    at(s, 1);
    link_up(s);
    forget(s);
}

// a and b run actord, and a sent a beacon with the history `ring` at 2 s. The time is 5 s.
static void given_ring(const char *ring)
{
    given_listening();
    hear_vers(s, "a", 5);
    hear_vers(s, "b", 5);
    at(s, 2);
    hear_ping(s, 0, ring);
    at(s, 5);
    forget(s);
}

// Returns m's initial set with another version and cycle.
static struct params set_of(int64_t version, int cycle_s)
{
    struct params params = initial_set;
    params.version = version;
    params.cycle_ns = cycle_s * NS_PER_S;
    return params;
}

static void receive_set_from_y(int64_t version, int cycle_s)
{
    struct params params = set_of(version, cycle_s);
    hear_params(s, "y", &params);
}

// --- Which set wins ----------------------------------------------------------------------------

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("V1: which set wins");

// Each row is a set from y, and m's transcript. Between equally used sets of the same version, the
// one whose CBOR encoding sorts higher wins. Here that is the one with the longer cycle.
static const struct {
    int64_t version;
    int cycle_s;
    const char *outcome;
} sets[] = {
    {6, 10, "5.000 setup 6 by y\n"},
    {4, 10, "5.000   V1: y\n5.750 > vers 5\n"},
    {5, 10, ""},
    {5, 11, "5.000 setup 5 by y\n5.000 > vers 5\n"},
    {5, 9, "5.000   V1: y\n5.750 > vers 5\n"},
};

TEST(v1_higher_set_is_adopted_and_lower_set_gets_a_response, .loops = COUNT(sets))
{
    given_ring("a m b");
    receive_set_from_y(sets[_i].version, sets[_i].cycle_s);
    at(s, 9);
    expect(s, sets[_i].outcome);
}

TEST(v1_adopted_set_is_the_one_sent_in_later_responses)
{
    given_ring("a m b");
    receive_set_from_y(6, 9);
    receive_set_from_y(5, 20);
    at(s, 9);
    expect(s, "5.000 setup 6 by y\n"
              "5.000   V1: y\n"
              "5.750 > vers 6\n");
}

TEST(v1_locked_node_rejects_and_reports_a_higher_set)
{
    script_config(s)->locked = true;
    given_ring("a m b");
    receive_set_from_y(6, 9);
    at(s, 9);
    expect(s, "5.000   V1: y\n" // this line appears only for the first rejected set
              "5.000 ! new parameters, while ours are locked\n");
    receive_set_from_y(6, 8);
    expect(s, "9.000 ! new parameters, while ours are locked\n");
}

TEST(v1_locked_node_responds_to_an_older_set)
{
    script_config(s)->locked = true;
    given_ring("a m b");
    receive_set_from_y(4, 9);
    at(s, 9);
    expect(s, "5.000   V1: y\n"
              "5.750 > vers 5\n");
}

// --- Equal versions: the set that is in use wins ---------------------------------------------

CASE("V1: the more widely used set wins at equal versions");

static void given_alone(void)
{
    given_listening();
    at(s, 7);
    forget(s);
}

static void given_group(void)
{
    given_ring("a m b");
}

// `begin` determines how widely m's set is used, and `theirs` how widely y's is. A newcomer's set
// is unused, because no beacon has been sent with it. Both sets have the same version. The flags
// show whether m adopts y's set if its encoding sorts lower than that of m's, and if it sorts
// higher.
static const struct {
    void (*begin)(void);
    enum params_usage theirs;
    bool takes_lower, takes_greater;
} meetings[] = {
    {given_listening, USE_NONE, false, true}, // two newcomers
    {given_listening, USE_LONE, true, true},  // a newcomer finds a lone node
    {given_listening, USE_GROUP, true, true}, // a newcomer finds a group
    {given_alone, USE_NONE, false, false},    // a lone node meets a newcomer
    {given_alone, USE_LONE, false, true},     // two lone nodes
    {given_alone, USE_GROUP, true, true},     // a lone node finds a group
    {given_group, USE_NONE, false, false},    // a group meets a newcomer
    {given_group, USE_LONE, false, false},    // a group meets a lone node
    {given_group, USE_GROUP, false, true},    // two groups
};

TEST(v1_more_widely_used_set_wins_at_equal_versions, .loops = COUNT(meetings))
{
    struct params lower = set_of(5, 9), greater = set_of(5, 11);
    for (int i = 0; i < 2; i++) {
        bool takes = i == 0 ? meetings[_i].takes_lower : meetings[_i].takes_greater;
        meetings[_i].begin();
        hear_used(s, "y", i == 0 ? &lower : &greater, meetings[_i].theirs);
        ck_assert_int_eq(strstr(transcript(s), "setup 5 by y") != NULL, takes);
        tear_down();
        set_up();
    }
}

TEST(v1_higher_version_wins_even_if_unused)
{
    struct params higher = set_of(6, 9);
    given_group();
    hear_used(s, "y", &higher, USE_NONE);
    expect(s, "5.000 setup 6 by y\n");
}

TEST(v1_set_of_a_python_node_counts_as_that_of_a_lone_node, .loops = 2)
{
    struct params lower = set_of(5, 9), greater = set_of(5, 11);
    (_i == 0 ? given_listening : given_group)();
    hear_python_set(s, "p", _i == 0 ? &lower : &greater);
    ck_assert_int_eq(strstr(transcript(s), "setup 5 by p") != NULL, _i == 0);
}

TEST(v1_vers_reports_how_widely_the_set_is_used)
{
    struct params own = initial_set;
    at(s, 1);
    link_up(s);
    ck_assert_int_eq(sent_use(s), USE_NONE);
    at(s, 7);
    receive_set_from_y(4, 9); // m responds with a `vers`
    ck_assert_int_eq(sent_use(s), USE_LONE);
    hear_used(s, "y", &own, USE_NONE); // a newcomer with the same set
    at(s, 12);
    receive_set_from_y(4, 9);
    ck_assert_int_eq(sent_use(s), USE_GROUP);
}

TEST(v1_set_shared_with_a_running_node_beats_that_of_a_lone_node)
{
    struct params own = initial_set, greater = set_of(5, 11);
    given_listening();
    hear_used(s, "a", &own, USE_LONE);
    hear_used(s, "y", &greater, USE_LONE);
    expect(s, "1.000   V1: y\n");
}

TEST(v1_adopted_set_of_the_same_version_is_announced_after_a_random_delay)
{
    struct params lower = set_of(5, 9);
    given_listening();
    script_draws(s, (double[]){0.5}, 1);
    hear_used(s, "a", &lower, USE_LONE);
    at(s, 1.76);
    expect(s, "1.000 setup 5 by a\n"
              "1.750 > vers 5\n");
    ck_assert_int_eq(sent_use(s), USE_GROUP);
}

// In run 1, m receives a beacon but no set. The running nodes may then have missed m's set too.
TEST(v1_newcomer_repeats_its_set_if_it_receives_a_beacon_but_no_set, .loops = 2)
{
    given_listening();
    if (_i == 0) {
        hear_vers(s, "a", 5);
    }
    at(s, 2.6);
    forget(s);
    hear_ping(s, 0, "a b");
    expect(s, _i == 0 ? "2.600   J1: a\n" : "2.600   J1: a\n2.600 > vers 5\n");
}

// a takes the first turn, with m's set in run 0 and with another set in run 1.
TEST(v1_set_counts_as_used_once_a_node_with_it_sends_a_beacon, .loops = 2)
{
    struct params same = initial_set, greater = set_of(5, 11), other = set_of(5, 9);
    given_listening();
    hear_used(s, "b", &same, USE_NONE);
    hear_used(s, "a", _i == 0 ? &same : &other, USE_NONE);
    hear_ping(s, 0, "a");
    forget(s);
    hear_used(s, "y", &greater, USE_LONE);
    ck_assert_int_eq(strstr(transcript(s), "setup 5 by y") != NULL, _i == 1);
}

// x sends the same set as m, but reports it as unused. An unused set can lose against a lone
// node's, so x's `vers` does not replace m's response.
TEST(v1_vers_of_a_newcomer_does_not_cancel_the_response)
{
    struct params own = initial_set;
    given_ring("a m b");
    receive_set_from_y(4, 9);
    at(s, 5.7);
    hear_used(s, "x", &own, USE_NONE);
    at(s, 9);
    expect(s, "5.000   V1: y\n"
              "5.750 > vers 5\n");
}

// --- Which node responds to an older set -------------------------------------------------------

CASE("V1: which node responds to an older set");

static const struct {
    const char *ring, *response;
} staggers[] = {
    {"a m b", "5.750 > vers 5\n"},   // 1/2 gap
    {"a b m", "6.125 > vers 5\n"},   // 3/4 gap
    {"a b c m", "6.312 > vers 5\n"}, // 7/8 gap
    {"a b", "6.125 > vers 5\n"},     // an outsider responds after the nodes of the ring
};

TEST(v1_response_to_an_older_set_is_staggered_by_ring_position, .loops = COUNT(staggers))
{
    given_ring(staggers[_i].ring);
    receive_set_from_y(4, 9);
    forget(s);
    at(s, 9);
    expect(s, staggers[_i].response);
}

static const double own_turn_times[] = {5, 7}; // m is pending at 5 s, and holding at 7 s

TEST(v1_pending_or_holding_node_responds_at_once, .loops = COUNT(own_turn_times))
{
    at(s, 1);
    link_up(s);
    at(s, own_turn_times[_i]);
    forget(s);
    receive_set_from_y(4, 9);
    at(s, own_turn_times[_i] + 0.01);
    expect(s, _i == 0 ? "5.000   V1: y\n5.000 > vers 5\n" : "7.000   V1: y\n7.000 > vers 5\n");
}

TEST(v1_holder_responds_at_once_even_after_the_next_beacon)
{
    given_ring("a b m");
    at(s, 19.1);
    hear_ping(s, 0, "b m a"); // the regular next beacon, so m keeps its turn to the end (Y1)
    forget(s);
    receive_set_from_y(4, 9);
    expect(s, "19.100   V1: y\n"
              "19.100 > vers 5\n");
}

TEST(v1_node_cancels_its_response_if_another_node_responds_first)
{
    given_ring("a m b");
    receive_set_from_y(4, 9);
    at(s, 5.7);
    hear_vers(s, "a", 5);
    at(s, 9);
    expect(s, "5.000   V1: y\n");
}

TEST(v1_adopting_a_higher_set_cancels_the_response)
{
    given_ring("a m b");
    receive_set_from_y(4, 9);
    at(s, 5.7);
    receive_set_from_y(6, 9);
    at(s, 9);
    expect(s, "5.000   V1: y\n"
              "5.700 setup 6 by y\n");
}

TEST(v1_node_responds_at_most_once_in_two_gaps)
{
    given_ring("a m b");
    receive_set_from_y(4, 9);
    at(s, 5.5);
    receive_set_from_y(4, 9); // the pending response covers this set too
    at(s, 6);
    receive_set_from_y(3, 9);
    at(s, 8.749);
    expect(s, "5.000   V1: y\n"
              "5.500   V1: y\n"
              "5.750 > vers 5\n"
              "6.000   V1: y\n");
    at(s, 11);
    expect(s, "8.750 > vers 5\n");
}

TEST(v1_listening_node_does_not_respond)
{
    given_listening();
    receive_set_from_y(4, 9);
    at(s, 4.7);
    expect(s, "1.000   V1: y\n"
              "2.500 > vers asks\n"); // the query for Python nodes (X1)
}

TEST(v1_disabled_node_does_not_respond)
{
    given_ring("a m b");
    enable(s, false);
    forget(s);
    receive_set_from_y(4, 9);
    at(s, 9);
    expect(s, "5.000   V1: y\n");
}

// --- How a new set takes effect ----------------------------------------------------------------

CASE("V1: what follows from a new set");

TEST(v1_new_cycle_reschedules_the_next_beacon)
{
    given_ring("a b m"); // m's beacon is due at 10.5 s
    receive_set_from_y(6, 8);
    at(s, 8.5);
    expect(s, "5.000 setup 6 by y\n"
              "8.500 > ping m a b\n");
}

TEST(v1_beacon_that_is_overdue_by_the_new_set_is_sent_at_once)
{
    given_ring("a b m");
    at(s, 9);
    receive_set_from_y(6, 5);
    expect(s, "9.000 setup 6 by y\n"
              "9.000 > ping m a b\n");
}

// m sends its beacon at 10.5 s, and is pending until 12 s. By the new cycle of 1 s, its next beacon
// would be due before that.
TEST(v1_shorter_cycle_causes_no_beacon_while_the_node_is_pending)
{
    struct params shorter = set_of(6, 1);
    shorter.gap_ns = NS_PER_S / 10;
    given_ring("a b m");
    at(s, 10.6);
    forget(s);
    hear_params(s, "y", &shorter);
    at(s, 12.05);
    expect(s, "10.600 setup 6 by y\n"
              "12.000 slot -: m a b\n"
              "12.000 > ping m a\n");
}

TEST(v1_smaller_ring_size_truncates_the_ring_at_once)
{
    struct params smaller = set_of(6, 10);
    smaller.nodes = 2;
    given_ring("a b m");
    hear_params(s, "y", &smaller);
    forget(s);
    hear_init(s, "x");
    at(s, 9);
    expect(s, ""); // m is no longer on the ring, so it does not respond to `init`
}

// b's beacon collides with x's and wins, so m undoes x's turn and restores the previous ring (F2).
// That ring must have the new size too.
TEST(v1_smaller_ring_size_also_truncates_the_ring_saved_for_a_collision)
{
    struct params smaller = set_of(6, 10);
    smaller.nodes = 2;
    given_ring("a b c d");
    at(s, 10.4);
    hear_ping(s, 0, "x a b c");
    hear_params(s, "y", &smaller);
    at(s, 10.6);
    hear_ping(s, 1, "b a");
    at(s, 13);
    expect_line(s, "slot b: b a full");
}

static const struct {
    int cycle_s;
    const char *end;
} turn_ends[] = {
    {8, "18.417 untag end\n"},  // beacon at 10.5 s + cycle - a margin for late timers
    {12, "20.415 untag end\n"}, // a longer cycle does not extend the turn
};

TEST(v1_shorter_cycle_shortens_the_running_turn, .loops = COUNT(turn_ends))
{
    given_ring("a b m");
    at(s, 13);
    receive_set_from_y(6, turn_ends[_i].cycle_s);
    forget(s);
    at(s, 21);
    expect(s, turn_ends[_i].end);
}

TEST(v1_pending_turn_gets_the_length_of_the_new_cycle)
{
    at(s, 1);
    link_up(s);
    at(s, 5);
    receive_set_from_y(6, 8);
    forget(s);
    at(s, 7);
    expect(s, "6.250 tag slot=1 until=12.667\n"
              "6.250 slot m: m\n");
}

// --- A set from this node's program ------------------------------------------------------------

CASE("V1: a set from the program");

TEST(v1_set_from_the_program_is_adopted_and_sent)
{
    struct params own = set_of(6, 9);
    given_ring("a m b");
    set_params(s, &own);
    expect(s, "5.000 setup 6 by m\n"
              "5.000 > vers 6\n");
}

TEST(v1_locked_node_adopts_a_set_from_its_program)
{
    struct params own = set_of(6, 9);
    script_config(s)->locked = true;
    given_ring("a m b");
    set_params(s, &own);
    expect(s, "5.000 setup 6 by m\n"
              "5.000 > vers 6\n");
}

TEST(v1_disabled_node_does_not_send_a_set_from_its_program)
{
    struct params own = set_of(6, 9);
    given_ring("a m b");
    enable(s, false);
    forget(s);
    set_params(s, &own);
    at(s, 9);
    expect(s, "5.000 setup 6 by m\n");
}

TEST(v1_set_assigned_while_disconnected_is_sent_after_reconnecting)
{
    struct params own = set_of(6, 9);
    given_ring("a m b");
    link_down(s);
    set_params(s, &own);
    expect(s, "5.000 setup 6 by m\n");
    link_up(s);
    expect(s, "5.000 > init\n"
              "5.000 > vers 6\n"
              "5.000   J1\n");
}
