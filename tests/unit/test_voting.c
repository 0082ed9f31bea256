// SPDX-License-Identifier: MIT
// Voting (U1 to U9). Node m starts at 1, so it may vote from 6 on. It has the default gap of 1.5 s
// and the shortest lease: 3 s, less a margin of 0.06 s.

#include "harness/test.h"
#include "script.h"

#include <math.h>

enum { LEASE_MS = 3000, EPOCH = 100, NONCE_A = 5, NONCE_B = 6, NONCE_M = 1000 };

static struct script *s;
static int64_t seq;
static uint32_t voters;

static void set_up(void)
{
    s = script_new();
    script_config(s)->has_roster = true;
    script_config(s)->steady_lease_ns = 1;
    script_show_steady(s);
    seq = 10;
}

static void tear_down(void)
{
    script_free(s);
}

static bool happened(const char *line)
{
    return has_line(transcript(s), line);
}

// Starts m with voters of one letter each.
static void start(const char *names)
{
    struct engine_config *config = script_config(s);
    for (voters = 0; *names != '\0'; names++) {
        config->voters[config->voter_count] = name_hash((struct name){names, 1});
        voters += (uint32_t)config->voters[config->voter_count++];
    }
    voters |= 1;
    at(s, 1);
    link_up(s);
}

static struct message from(const char *sender, enum message_type type)
{
    return (struct message){.type = type,
                            .node = name_of(sender),
                            .nonce = sender[0] == 'a' ? NONCE_A : NONCE_B,
                            .epoch = EPOCH,
                            .lease = {.seq = ++seq, .for_ms = LEASE_MS, .voters = voters}};
}

static void hear(struct message m)
{
    hear_built(s, &m);
}

static struct message vote_of(const char *sender, int64_t heard)
{
    struct message m = from(sender, MESSAGE_RELEASE);
    m.epoch = 0;
    m.lease.for_ms = 0;
    m.lease.to = NONCE_M;
    m.lease.heard = heard;
    return m;
}

// Returns whether m votes for the message at once.
static bool votes_for(struct message m)
{
    forget(s);
    hear(m);
    return strstr(transcript(s), "> release vote") != NULL;
}

static void witness(enum input_type type)
{
    take_input(s, (struct input){.type = type});
}

static void answer(double sent)
{
    take_input(s, (struct input){INPUT_WITNESS_ANSWER, .sent_ns = llround(sent * 1e9)});
}

// The witness answers at once, every tenth of a second between those times.
static void answer_between(double first, double last)
{
    for (long tenths = lround(first * 10); tenths <= lround(last * 10); tenths++) {
        at(s, (double)tenths / 10);
        answer((double)tenths / 10);
    }
    at(s, last);
}

// m leads from 6 on a's votes, until 8.94. It is 6, and m's first attempt to connect has failed.
static void leads(const char *names)
{
    start(names);
    at(s, 6);
    hear(vote_of("a", sent_seq(s)));
    at(s, 6);
    hear(vote_of("a", sent_seq(s)));
    witness(INPUT_WITNESS_DOWN);
    ck_assert_double_eq_tol(steady_until(s), 8.94, 1e-6);
    forget(s);
}

// m only votes.
static void observes(const char *names)
{
    script_config(s)->preference.never = true;
    start(names);
    at(s, 6);
}

// --- U1 ----------------------------------------------------------------------------------------

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("U1: scope");

TEST(non_voter_neither_claims_nor_votes)
{
    start("ab");
    at(s, 20);
    ck_assert(!happened("> claim"));
    ck_assert(!votes_for(from("a", MESSAGE_BEAT)));
}

TEST(lease_is_at_most_five_seconds)
{
    script_config(s)->steady_lease_ns = 0;
    start("m");
    at(s, 6);
    ck_assert_double_eq_tol(steady_until(s), 10.9, 1e-6);
}

TEST(role_outlasts_the_link)
{
    leads("ma");
    link_down(s);
    at(s, 7);
    witness(INPUT_WITNESS_UP);
    answer_between(7, 20);
    ck_assert(steady_until(s) > 22);
}

TEST(leader_ignores_heartbeat_of_same_voters_and_yields_to_others)
{
    leads("mab");
    struct message rival = from("b", MESSAGE_BEAT);
    rival.epoch = sent_epoch(s) + 1;
    hear(rival);
    ck_assert(steady_until(s) > 0);
    ck_assert_int_gt(sent_epoch(s), rival.epoch);
    rival = from("b", MESSAGE_BEAT);
    rival.epoch = sent_epoch(s) + 1;
    rival.lease.voters = 0;
    hear(rival);
    ck_assert(steady_until(s) == 0);
}

// --- U2 ----------------------------------------------------------------------------------------

CASE("U2: promises");

TEST(new_voter_waits_five_seconds)
{
    start("mab");
    at(s, 5.99);
    ck_assert(!votes_for(from("a", MESSAGE_BEAT)));
    at(s, 6);
    expect_line(s, "> release vote");
}

TEST(promise_excludes_others_for_the_lease)
{
    observes("mab");
    ck_assert(votes_for(from("a", MESSAGE_BEAT)));
    at(s, 8);
    ck_assert(votes_for(from("a", MESSAGE_BEAT)));
    at(s, 10.99);
    ck_assert(!votes_for(from("b", MESSAGE_CLAIM)));
    at(s, 11);
    expect_line(s, "> release vote");
}

TEST(promise_is_to_a_process_and_not_a_name)
{
    observes("mab");
    hear(from("a", MESSAGE_BEAT));
    struct message restarted = from("a", MESSAGE_RELEASE);
    restarted.nonce = 77;
    hear(restarted);
    restarted.type = MESSAGE_CLAIM;
    restarted.lease.seq++;
    ck_assert(!votes_for(restarted));
}

TEST(only_a_newer_release_ends_a_promise)
{
    observes("mab");
    const struct message older = from("a", MESSAGE_RELEASE);
    hear(from("a", MESSAGE_BEAT));
    hear(older);
    ck_assert(!votes_for(from("b", MESSAGE_CLAIM)));
    ck_assert(votes_for(from("a", MESSAGE_RELEASE))); // for b's claim, which has waited
}

TEST(promised_voter_does_not_count_itself)
{
    start("mab");
    at(s, 6);
    hear(from("a", MESSAGE_BEAT));
    at(s, 8.9);
    expect_line(s, "> claim");
    hear(vote_of("b", sent_seq(s)));
    at(s, 8.9);
    ck_assert(steady_until(s) == 0);
}

TEST(lapsing_node_does_not_vote)
{
    leads("mab");
    take_input(s, (struct input){.type = INPUT_RETAIN, .number = 1});
    struct message rival = from("b", MESSAGE_BEAT);
    rival.epoch = sent_epoch(s) + 1;
    rival.lease.voters = 0;
    hear(rival);
    at(s, 8.9);
    ck_assert_ptr_null(strstr(transcript(s), "> release"));
}

TEST(claim_with_outdated_epoch_is_refused)
{
    observes("mab");
    hear(from("a", MESSAGE_BEAT));
    hear(from("a", MESSAGE_RELEASE));
    struct message claim = from("b", MESSAGE_CLAIM);
    claim.epoch = EPOCH - 1;
    ck_assert(!votes_for(claim));
    ck_assert_int_eq(sent_epoch(s), EPOCH);
}

// --- U3 ----------------------------------------------------------------------------------------

CASE("U3: counting");

TEST(each_voter_has_one_vote)
{
    start("mabcd");
    at(s, 6);
    hear(vote_of("a", sent_seq(s)));
    hear(vote_of("a", sent_seq(s)));
    hear(vote_of("x", sent_seq(s)));
    at(s, 6);
    ck_assert(steady_until(s) == 0);
    hear(vote_of("b", sent_seq(s)));
    at(s, 6);
    ck_assert(steady_until(s) > 0);
}

TEST(vote_counts_for_one_message_of_one_process)
{
    leads("mab");
    at(s, 6.45);
    struct message late = vote_of("a", sent_seq(s));
    at(s, 8);
    late.lease.to = NONCE_B;
    hear(late);
    ck_assert_double_eq_tol(steady_until(s), 8.94, 1e-6);
    late.lease.to = NONCE_M;
    hear(late);
    ck_assert_double_eq_tol(steady_until(s), 6.45 + 2.94, 1e-6);
}

TEST(vote_from_before_a_release_never_counts)
{
    start("mab");
    at(s, 6);
    const struct message stale = vote_of("a", sent_seq(s));
    enable(s, false);
    enable(s, true);
    at(s, 6.5);
    expect_line(s, "> claim");
    hear(stale);
    at(s, 6.5);
    ck_assert(steady_until(s) == 0);
}

TEST(half_needs_a_request_sent_after_the_votes)
{
    start("mabc");
    at(s, 4.6);
    witness(INPUT_WITNESS_UP);
    answer_between(4.6, 11);
    ck_assert(steady_until(s) == 0); // one vote and the witness
    at(s, 11.01);
    forget(s);
    hear(vote_of("a", sent_seq(s)));
    expect_line(s, "witness request");
    answer(11.005);
    at(s, 11.01);
    ck_assert(steady_until(s) == 0);
    answer(11.01);
    at(s, 11.01);
    ck_assert(steady_until(s) > 0);
}

TEST(new_parameters_discard_open_ballots)
{
    struct params slower = params_default;
    leads("mab");
    at(s, 6.45);
    const struct message vote = vote_of("a", sent_seq(s));
    slower.version = 1;
    slower.gap_ns = 2 * NS_PER_S;
    set_params(s, &slower);
    hear(vote);
    ck_assert(steady_until(s) < 6.45 + 3);
}

// --- U4 ----------------------------------------------------------------------------------------

CASE("U4: the connection");

TEST(claim_needs_a_connection_older_than_any_lease)
{
    start("ma");
    at(s, 4.6);
    expect_line(s, "witness connect");
    witness(INPUT_WITNESS_UP);
    answer_between(4.6, 9.9);
    at(s, 10);
    answer(9.97);
    at(s, 10);
    ck_assert(steady_until(s) == 0);
    answer_between(10, 10.2);
    ck_assert(steady_until(s) > 0);
}

TEST(heartbeat_needs_a_connection_from_before_the_last_quarter_gap, .loops = 2)
{
    leads("ma");
    at(s, _i == 0 ? 8.55 : 8.58);
    witness(INPUT_WITNESS_UP);
    answer_between(8.6, 9);
    ck_assert((steady_until(s) > 0) == (_i == 0));
}

TEST(answer_of_an_earlier_connection_does_not_count)
{
    leads("ma");
    at(s, 7);
    witness(INPUT_WITNESS_UP);
    answer(6.9);
    ck_assert_double_eq_tol(steady_until(s), 8.94, 1e-6);
}

TEST(overtaken_answer_closes_no_connection)
{
    start("ma");
    at(s, 4.6);
    witness(INPUT_WITNESS_UP);
    answer_between(4.6, 7.2);
    answer(4.6);
    at(s, 10.2);
    ck_assert(!happened("witness disconnect"));
}

TEST(silent_connection_is_closed_after_a_lease)
{
    start("ma");
    at(s, 4.6);
    witness(INPUT_WITNESS_UP);
    at(s, 7.59);
    ck_assert(!happened("witness disconnect"));
    at(s, 7.6);
    expect_line(s, "witness disconnect");
}

// --- U5 ----------------------------------------------------------------------------------------

CASE("U5: who connects");

TEST(leader_connects_when_votes_are_a_quarter_gap_overdue)
{
    leads("ma");
    at(s, 6.82);
    ck_assert(!happened("witness connect"));
    at(s, 6.83);
    expect_line(s, "witness connect");
}

// No vote is overdue for a heartbeat that was never sent, however many have come before it.
TEST(stalled_leader_leaves_the_witness_to_its_deputy)
{
    leads("ma");
    for (int tenths = 61; tenths <= 600; tenths++) {
        at(s, tenths / 10.0);
        hear(vote_of("a", sent_seq(s)));
    }
    forget(s);
    sleep_until(s, 61.4);
    at(s, 61.5);
    ck_assert(!happened("witness connect"));
    ck_assert(steady_until(s) > 0);
}

TEST(deputy_connects_unless_the_leader_needs_the_witness)
{
    start("ma");
    struct message beat = from("a", MESSAGE_BEAT);
    beat.lease.deputy = name_of("m");
    beat.lease.witness = true;
    hear(beat);
    ck_assert(!happened("witness connect"));
    beat.lease.witness = false;
    beat.lease.seq++;
    hear(beat);
    expect_line(s, "witness connect");
}

// Its connection would evict that of a node which can lead.
TEST(node_with_never_leaves_the_witness_to_others, .loops = 2)
{
    script_config(s)->preference.never = _i == 1;
    start("ma");
    at(s, 5);
    ck_assert_int_eq(happened("witness connect"), _i == 0);
}

TEST(evicted_claimant_stays_away_for_ten_seconds)
{
    start("ma");
    at(s, 5);
    witness(INPUT_WITNESS_UP);
    witness(INPUT_WITNESS_DOWN);
    forget(s);
    at(s, 14.99);
    ck_assert(!happened("witness connect"));
    at(s, 15);
    expect_line(s, "witness connect");
}

// --- U6 to U9 ----------------------------------------------------------------------------------

CASE("U6: one-way loss");

TEST(leader_without_input_claims_again_only_after_input)
{
    leads("mab");
    at(s, 9);
    expect_line(s, "unsteady lease");
    at(s, 30);
    ck_assert(!happened("> claim"));
    hear(vote_of("a", 1));
    at(s, 31);
    expect_line(s, "> claim");
}

TEST(sole_voter_claims_again_without_input)
{
    start("m");
    at(s, 7);
    sleep_until(s, 9.85); // just after `until`
    timer(s);
    expect_line(s, "unsteady lease");
    at(s, 15);
    expect_line(s, "> claim");
}

CASE("U7: shared witness");

TEST(witness_that_serves_both_voters_is_reported, .loops = 2)
{
    leads("ma");
    at(s, 7);
    witness(INPUT_WITNESS_UP);
    answer_between(7, _i == 0 ? 21 : 23);
    struct message vote = vote_of("a", sent_seq(s));
    vote.lease.witness = true;
    hear(vote);
    forget(s);
    answer_between(23.1, 23.1);
    ck_assert(happened("  U7") == (_i == 1));
}

CASE("U8: override");

TEST(override_leads_alone_and_yields_to_any_heartbeat)
{
    start("mab");
    at(s, 20);
    take_input(s, (struct input){.type = INPUT_SOLO});
    at(s, 30);
    expect_line(s, "> beat unsafe");
    ck_assert(steady_until(s) > 30);
    hear(from("a", MESSAGE_BEAT));
    ck_assert(steady_until(s) == 0);
    at(s, 40);
    ck_assert(steady_until(s) == 0);
    ck_assert(!happened("steady"));
}

TEST(majority_ends_the_override)
{
    start("mab");
    take_input(s, (struct input){.type = INPUT_SOLO});
    at(s, 7);
    hear(vote_of("a", sent_seq(s)));
    at(s, 10);
    expect_line(s, "unsteady lease");
}

CASE("U9: planned stops");

TEST(release_is_reported_after_the_vote_for_the_successor)
{
    leads("ma");
    take_input(s, (struct input){.type = INPUT_RETAIN, .number = 1});
    enable(s, false);
    take_input(s, (struct input){.type = INPUT_RETAIN, .number = 0});
    struct message confirmation = vote_of("a", sent_seq(s));
    confirmation.lease.to = 0;
    confirmation.epoch = sent_epoch(s);
    hear(confirmation);
    ck_assert_ptr_null(strstr(transcript(s), "stopped"));
    struct message claim = from("a", MESSAGE_CLAIM);
    claim.epoch = confirmation.epoch + 1;
    ck_assert(votes_for(claim));
    hear(from("a", MESSAGE_BEAT));
    expect_line(s, "stopped");
}

// --- U7: the take-over test --------------------------------------------------------------------

// The timeout allows for the test that steps through an hour.
FIXTURE(.set_up = set_up, .tear_down = tear_down, .timeout_s = 120);
CASE("U7: take-over test");

static double clock_s;

static struct voting_status status(void)
{
    return engine_voting_status(script_engine(s), llround(clock_s * 1e9));
}

static void probe(enum probe_result result)
{
    take_input(s, (struct input){INPUT_WITNESS_PROBE, .number = result});
}

static struct message vote_with(uint32_t connection)
{
    struct message vote = vote_of("a", sent_seq(s));
    vote.lease.proof = PROOF_SUPPORTED;
    vote.lease.connection = connection;
    return vote;
}

// For that long, a votes with this connection, and the witness answers m.
static void deputy_has(uint32_t connection, double seconds)
{
    for (long steps = lround(seconds * 5); steps > 0; steps--) {
        at(s, clock_s += 0.2);
        answer(clock_s);
        hear(vote_with(connection));
    }
}

static void begin_test(void)
{
    leads("ma");
    clock_s = 6;
    deputy_has(1, 0.6);
    expect_line(s, "witness connect");
    witness(INPUT_WITNESS_UP);
}

static void finish_test(uint32_t connection)
{
    deputy_has(0, 0.4);
    witness(INPUT_WITNESS_DOWN);
    deputy_has(connection, 0.2);
}

static void pass_test(void)
{
    begin_test();
    finish_test(2);
    ck_assert(!status().is_unproved);
    forget(s);
}

TEST(test_is_repeated_only_after_an_hour)
{
    pass_test();
    for (int i = 0; i < 3599; i++) {
        deputy_has(2, 1);
        ck_assert(!happened("witness connect"));
        forget(s);
    }
    deputy_has(2, 2);
    expect_line(s, "witness connect");
}

TEST(new_connection_process_or_address_ends_the_proof, .loops = 3)
{
    pass_test();
    struct message vote = vote_with(_i == 0 ? 3 : 2);
    vote.nonce += _i == 1;
    if (_i == 2) {
        probe(WITNESS_MOVED);
    }
    hear(vote);
    ck_assert(status().is_unproved);
}

TEST(delayed_vote_and_other_node_do_not_end_the_proof)
{
    begin_test();
    const struct message delayed = vote_with(1);
    finish_test(2);
    hear(delayed);
    struct message other = vote_with(0);
    other.node = name_of("b");
    hear(other);
    ck_assert(!status().is_unproved);
}

TEST(late_loss_proves_nothing)
{
    begin_test();
    deputy_has(1, 1.6);
    finish_test(2);
    ck_assert(status().is_unproved);
}

TEST(loss_of_both_connections_proves_nothing)
{
    begin_test();
    at(s, clock_s += 0.2);
    hear(vote_with(0));
    witness(INPUT_WITNESS_DOWN);
    deputy_has(2, 0.2);
    ck_assert(status().is_unproved);
}

TEST(leader_must_lose_its_connection_in_time)
{
    begin_test();
    deputy_has(0, 0.4);
    deputy_has(2, 3.2);
    witness(INPUT_WITNESS_DOWN);
    ck_assert(status().is_unproved);
}

TEST(deputy_must_return_at_its_first_attempt)
{
    begin_test();
    finish_test(3);
    ck_assert(status().is_unproved);
}

TEST(deputy_at_a_new_address_reports_no_first_attempt)
{
    start("ma");
    uint32_t connections[4];
    for (int i = 0; i < 4; i++) {
        at(s, 2 + 2 * i);
        for (int beats = 0; beats < 2; beats++) {
            struct message beat = from("a", MESSAGE_BEAT);
            beat.lease.deputy = name_of("m");
            hear(beat);
            witness(INPUT_WITNESS_UP);
        }
        connections[i] = sent_connection(s);
        probe(WITNESS_MOVED);
    }
    ck_assert_uint_ne(connections[2], 0);
    ck_assert_uint_gt(connections[3], connections[2] + 1);
}

TEST(test_begins_a_gap_after_the_last_attempt)
{
    begin_test();
    witness(INPUT_WITNESS_DOWN);
    probe(WITNESS_MOVED);
    forget(s);
    deputy_has(1, 0.6);
    ck_assert(!happened("witness connect"));
    deputy_has(1, 1.2);
    expect_line(s, "witness connect");
}

TEST(refused_tests_become_rarer)
{
    begin_test();
    int tests = 0;
    for (int i = 0; i < 100; i++) {
        forget(s);
        witness(INPUT_WITNESS_DOWN);
        deputy_has(1, 1);
        tests += happened("witness connect");
    }
    ck_assert_int_eq(tests, 6);
}

TEST(test_without_result_is_repeated)
{
    begin_test();
    forget(s);
    deputy_has(1, 26);
    expect_line(s, "witness connect");
}

TEST(deputy_counts_the_witness_unless_the_leader_reports_its_failure, .loops = 2)
{
    start("ma");
    struct message beat = from("a", MESSAGE_BEAT);
    beat.lease.unsafe = UNSAFE_WITNESS;
    hear(beat);
    if (_i == 1) {
        beat = from("a", MESSAGE_BEAT);
        beat.lease.proof = PROOF_SUPPORTED | PROOF_PASSED;
        hear(beat);
    }
    at(s, 4.6);
    witness(INPUT_WITNESS_UP);
    answer_between(4.6, 14);
    ck_assert((steady_until(s) > 0) == (_i == 1));
}

TEST(failed_attempt_is_forgotten_without_another)
{
    leads("ma");
    clock_s = 6;
    deputy_has(0, 39);
    ck_assert_uint_eq(status().cut_off, 1);
    deputy_has(0, 2);
    ck_assert_uint_eq(status().cut_off, 0);
}

TEST(test_spares_a_connection_that_the_leader_needs)
{
    begin_test();
    witness(INPUT_WITNESS_DOWN);
    at(s, 8);
    witness(INPUT_WITNESS_UP);
    answer_between(8, 12);
    ck_assert(!happened("witness disconnect"));
}

TEST(heartbeats_and_votes_announce_the_test, .loops = 2)
{
    if (_i == 0) {
        leads("ma");
    } else {
        start("ma");
        at(s, 6);
        ck_assert(votes_for(from("a", MESSAGE_BEAT)));
    }
    ck_assert_uint_eq(sent_proof(s) & 1, 1);
}

TEST(vote_without_flags_does_not_waive_the_test)
{
    leads("ma");
    ck_assert(status().is_unproved);
}

TEST(either_voter_reports_an_unreachable_witness)
{
    pass_test();
    ck_assert_uint_eq(status().cut_off, 0);
    struct message vote = vote_with(2);
    vote.lease.proof |= PROOF_UNREACHABLE;
    hear(vote);
    probe(WITNESS_UNREACHABLE);
    ck_assert_uint_eq(status().cut_off, 3);
}

TEST(witness_that_hangs_is_unreachable)
{
    start("ma");
    at(s, 4.6);
    witness(INPUT_WITNESS_UP);
    at(s, 7.6);
    ck_assert_uint_eq(status().cut_off, 1);
}

TEST(redundancy_falls_with_the_first_message_that_shows_it)
{
    pass_test();
    struct message vote = vote_with(2);
    vote.lease.witness = true;
    hear(vote);
    ck_assert(!status().lacks_witness && status().silent == 0);
    hear(vote_with(0));
    ck_assert(status().lacks_witness);
    hear((struct message){.type = MESSAGE_INIT, .node = name_of("a")});
    ck_assert_uint_eq(status().silent, 2);
}
