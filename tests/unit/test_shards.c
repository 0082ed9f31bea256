// SPDX-License-Identifier: MIT
// The shard rules N1 to N9, for the node "m" with four shards and the default gap of 1.5 s. It
// connects at 1 s, so it may want shards from 4 s on and take them from 5.5 s on.

#include "core/shards/shard_plan.h"
#include "harness/test.h"
#include "script.h"

#include <math.h>
#include <stdio.h>

static struct script *s;
static double now_s;
static bool acknowledges; // every message of the node counts at once
static char seen[65536];  // the lines about shards since the last forget_lines()

static void collect(void)
{
    for (const char *line = new_lines(s); *line != '\0';) {
        char text[256];
        size_t len = strcspn(line, "\n") + 1, used = strlen(seen);
        snprintf(text, sizeof text, "%.*s", (int)len, line);
        if (strstr(text, "shards") != NULL || strstr(text, "  N") != NULL ||
            strstr(text, " ! ") != NULL) {
            snprintf(seen + used, sizeof seen - used, "%s", text);
        }
        line += len;
    }
}

static void forget_lines(void)
{
    collect();
    seen[0] = '\0';
}

static bool has(const char *text)
{
    collect();
    return strstr(seen, text) != NULL;
}

#define SEES(text) ck_assert_msg(has(text), "no \"%s\" in:\n%s", (text), seen)
#define LACKS(text) ck_assert_msg(!has(text), "\"%s\" in:\n%s", (text), seen)

// Advances in steps of 0.05 s, with an acknowledgement after each.
static void go_to(double end_s)
{
    while (now_s < end_s - 1e-6) {
        now_s = fmin(round(now_s * 20 + 1) / 20, end_s);
        at(s, now_s);
        if (acknowledges) {
            proof(s, now_s);
            at(s, now_s);
        }
        collect();
    }
}

static void set_shards(int64_t layout, bool has_program)
{
    take_input(s, (struct input){.type = INPUT_SHARDS, .shards = {layout, 4, has_program, true}});
}

static void set_up(void)
{
    s = script_new();
    script_config(s)->keepalive_ns = 100 * NS_PER_S;
    now_s = 1;
    acknowledges = true;
    seen[0] = '\0';
    at(s, now_s);
    link_up(s);
    set_shards(4, true);
}

static void tear_down(void)
{
    script_free(s);
}

// What differs from a ready node "a" of the same layout. The sets are bit masks.
struct other {
    const char *name; // of one letter
    uint8_t owns, wants;
    bool unready;
    int64_t layout, seq, epoch;
    uint64_t nonce;
    uint32_t for_ms;
};

static void hear(struct other other)
{
    struct message m = {
        .type = MESSAGE_SHARDS, .node = {"a", 1}, .unready = other.unready, .epoch = other.epoch};
    if (other.name != NULL) {
        m.node = (struct name){other.name, 1};
    }
    m.nonce = other.nonce != 0 ? other.nonce : 7;
    m.lease.seq = other.seq != 0 ? other.seq : llround(now_s * 1000);
    m.lease.for_ms = other.for_ms != 0 ? other.for_ms : 3000;
    m.shards = (struct shard_fields){
        other.layout != 0 ? other.layout : 4, {&other.owns, 1}, {&other.wants, 1}};
    hear_built(s, &m);
}

#define HEAR(...) hear((struct other){__VA_ARGS__})

static void own_all(void)
{
    go_to(6);
    SEES("5.500 shards start 0-3 until=8.440");
    forget_lines();
}

static void release(int shard)
{
    take_input(s, (struct input){.type = INPUT_SHARD_RELEASE, .number = shard});
}

// --- N1 ------------------------------------------------------------------------------------------

FIXTURE(.set_up = set_up, .tear_down = tear_down, .timeout_s = 20);
CASE("N1: records");

static const struct other blockers[] = {
    {.owns = 15, .unready = true}, {.owns = 1, .unready = true, .layout = 5}, {.wants = 15}};

TEST(record_blocks_for_lease_and_gap, .loops = 3)
{
    go_to(3);
    hear(blockers[_i]);
    go_to(8);
    SEES("7.500 shards start 0-");
    LACKS("5.500 shards start");
}

TEST(record_outlasts_old_message_namesake_and_leave)
{
    go_to(3);
    HEAR(.owns = 15, .unready = true);
    HEAR(.unready = true, .nonce = 8, .seq = 9000);
    hear_left(s, "a", 7);
    gone(s, "a");
    go_to(3.1);
    HEAR(.owns = 15, .unready = true, .for_ms = 1);
    HEAR(.unready = true, .seq = 1);
    go_to(8);
    SEES("7.500 shards start 0-3");
}

TEST(lease_of_record_is_limited)
{
    HEAR(.owns = 15, .unready = true, .for_ms = LEASE_MAX_MS);
    go_to(26);
    SEES("25.500 shards start 0-3");
}

TEST(evicted_record_still_blocks)
{
    go_to(4.5);
    HEAR(.owns = 15, .unready = true);
    go_to(4.6);
    for (uint64_t i = 0; i < SHARD_RECORDS_MAX; i++) {
        HEAR(.unready = true, .nonce = 100 + i);
    }
    go_to(9);
    SEES("N1");
    LACKS("start");
}

TEST(shard_beyond_named_layout_is_dropped)
{
    set_shards(5000, true);
    go_to(3);
    HEAR(.owns = 31, .layout = 5000);
    SEES("! a number");
    own_all();
}

// --- N2 ------------------------------------------------------------------------------------------

CASE("N2: readiness");

TEST(newcomer_listens_for_a_lease)
{
    go_to(3.95);
    LACKS("shards");
    go_to(4);
    SEES("4.000 > shards wants 0-3");
}

TEST(reconnected_node_does_not_shorten_its_record)
{
    own_all();
    link_down(s);
    SEES("6.000 shards stop 0-3 link");
    link_up(s);
    HEAR(.layout = 5);
    go_to(8.95);
    LACKS("> shards");
}

TEST(missed_messages_restart_listening, .loops = 3)
{
    const enum input_type causes[] = {INPUT_OVERRUN, INPUT_SHARDS_MISSED, INPUT_LINK_UP};
    go_to(5);
    take_input(s, (struct input){.type = causes[_i]});
    go_to(10);
    SEES("9.500 shards start 0-3");
}

TEST(new_gap_shortens_lease_and_restarts_listening)
{
    struct params params = params_default;
    params.version = 1;
    params.gap_ns /= 3;
    go_to(3);
    HEAR(.owns = 3, .unready = true);
    go_to(6);
    set_params(s, &params);
    SEES("6.000 shards until=6.980");
    go_to(10);
    SEES("9.500 shards start 0-1");
}

TEST(other_layout_keeps_node_out)
{
    for (int second = 2; second <= 8; second++) {
        go_to(second);
        HEAR(.layout = 5);
    }
    SEES("N2: a");
    SEES("> shards unready");
    LACKS("wants");
}

TEST(endless_moves_do_not_starve_a_join)
{
    for (int second = 2; second <= 10; second++) {
        go_to(second);
        HEAR(.owns = 3);
        go_to(second + 0.05);
        HEAR(.owns = 1, .wants = 2);
    }
    SEES("> shards wants");
}

TEST(lower_layout_wins_when_both_are_ready, .loops = 2)
{
    go_to(4.5);
    forget_lines();
    HEAR(.layout = _i == 0 ? 3 : 5, .wants = 1);
    go_to(5);
    ck_assert(has("unready") == (_i == 0));
}

TEST(recovered_node_stays_unready_for_a_lease)
{
    go_to(4.5);
    enable(s, false);
    go_to(4.6);
    enable(s, true);
    go_to(10);
    SEES("9.000 shards start 0-3");
}

// --- N3 ------------------------------------------------------------------------------------------

CASE("N3: lease");

TEST(unacknowledged_messages_do_not_renew)
{
    own_all();
    acknowledges = false;
    go_to(9);
    SEES("8.890 shards stop 0-3 lease");
}

TEST(acknowledgement_does_not_cover_lost_messages)
{
    own_all();
    acknowledges = false;
    go_to(6.9);
    take_input(s, (struct input){.type = INPUT_OVERRUN});
    proof(s, 6.9);
    LACKS("until");
}

TEST(want_from_before_until_proves_nothing)
{
    go_to(4.2);
    HEAR(.owns = 15, .unready = true);
    acknowledges = false;
    go_to(10);
    LACKS("owns");
}

TEST(leaving_releases_only_stopped_work, .loops = 2)
{
    own_all();
    take_input(s, (struct input){.type = INPUT_SHARDS, .shards = {4, 4, true, _i == 0}});
    stop(s);
    SEES("stop 0-3 stop");
    ck_assert(has("> shards unready\n") == (_i == 1));
}

// --- N4 ------------------------------------------------------------------------------------------

CASE("N4: taking");

TEST(want_must_be_a_gap_old)
{
    own_all();
}

TEST(want_must_count)
{
    go_to(3);
    acknowledges = false;
    go_to(12);
    SEES("wants 0-3");
    LACKS("owns");
}

TEST(want_that_counts_late_is_withdrawn)
{
    go_to(3);
    acknowledges = false;
    go_to(5.6);
    acknowledges = true;
    go_to(8.5);
    LACKS("owns");
}

// The want was sent at 4 s, and may have reached the broker only at 5 s.
TEST(gap_begins_when_the_want_counts)
{
    go_to(3.95);
    acknowledges = false;
    go_to(4.95);
    acknowledges = true;
    go_to(7);
    SEES("6.500 > shards owns 0-3");
}

TEST(work_starts_when_the_taking_counts)
{
    go_to(5.3);
    acknowledges = false;
    go_to(5.7);
    proof(s, 5.4);
    SEES("5.500 > shards owns 0-3");
    LACKS("start");
    proof(s, 5.5);
    SEES("5.700 shards start 0-3");
}

// The sender's epoch is the lower one.
TEST(taking_that_has_not_counted_yields_to_an_owner)
{
    go_to(5.3);
    acknowledges = false;
    go_to(5.7);
    HEAR(.owns = 1);
    proof(s, 5.5);
    SEES("5.700 shards start 1-3");
}

TEST(nothing_is_taken_before_the_backlog_is_read, .loops = 2)
{
    go_to(5.45);
    sleep_until(s, now_s = _i == 0 ? 5.51 : 5.7);
    more_waits(s, true);
    if (_i == 0) {
        HEAR(.unready = true, .nonce = 9);
    } else {
        timer(s); // late, so a pause begins
    }
    HEAR(.owns = 15, .unready = true);
    go_to(7);
    LACKS("owns");
}

TEST(epoch_exceeds_those_received)
{
    HEAR(.unready = true, .epoch = EPOCH_MAX / 2);
    own_all();
    HEAR(.owns = 15, .epoch = EPOCH_MAX / 2);
    LACKS("conflict");
    HEAR(.owns = 15, .epoch = EPOCH_MAX / 2 + 1, .seq = 7000);
    SEES("conflict");
}

// --- N5 to N8 ------------------------------------------------------------------------------------

CASE("N5: giving");

TEST(shard_is_released_after_its_work_has_stopped)
{
    own_all();
    HEAR(.wants = 12);
    go_to(8);
    SEES("7.500 shards stop 2-3 handover");
    LACKS("owns 0-1");
    release(0);
    release(2);
    go_to(8.1);
    SEES("8.000 > shards owns 0-1 3");
}

static void work_in_steps(double step_s)
{
    take_input(s, (struct input){.type = INPUT_SHARDS, .shards = {4, 4, true, false}});
    take_input(s, (struct input){.type = INPUT_SHARD_STEP, .span_ns = llround(step_s * 1e9)});
}

static const struct {
    double step_s;
    const char *stop, *release;
} moves[] = {
    {0, "7.500 shards stop 2-3 handover", "7.500 > shards owns 0-1"},
    {1, "6.500 shards stop 2-3 handover", "7.500 > shards owns 0-1"},
    {2, "6.000 shards stop 2-3 handover", "8.000 > shards owns 0-1"},
};

TEST(last_step_fits_between_stop_and_release, .loops = sizeof moves / sizeof *moves)
{
    own_all();
    work_in_steps(moves[_i].step_s);
    HEAR(.wants = 12);
    go_to(8.1);
    SEES(moves[_i].stop);
    SEES(moves[_i].release);
}

// Another thread has asked for a longer step while the shard was being stopped.
TEST(step_that_is_reported_after_the_stop_is_awaited)
{
    own_all();
    work_in_steps(0);
    HEAR(.wants = 12);
    go_to(7.5);
    SEES("7.500 shards stop 2-3 handover");
    take_input(s, (struct input){.type = INPUT_SHARD_STEP, .span_ns = NS_PER_S});
    go_to(8.6);
    SEES("8.500 > shards owns 0-1");
}

TEST(step_delays_no_retained_shard)
{
    own_all();
    take_input(s, (struct input){.type = INPUT_SHARD_STEP, .span_ns = 2 * NS_PER_S});
    HEAR(.wants = 12);
    go_to(7.6);
    SEES("7.500 shards stop 2-3 handover");
    release(2);
    go_to(7.7);
    SEES("7.600 > shards owns 0-1 3");
}

TEST(shard_that_stops_before_the_program_retains_needs_no_release)
{
    own_all();
    work_in_steps(0);
    HEAR(.wants = 12);
    go_to(7.5);
    set_shards(4, true);
    go_to(7.6);
    SEES("> shards owns 0-1");
}

static const struct {
    double step_s;
    bool is_stopped, releases;
} closings[] = {{1, false, true}, {2, false, false}, {1, true, false}, {0.2, true, true}};

TEST(closing_releases_no_running_step, .loops = sizeof closings / sizeof *closings)
{
    own_all();
    work_in_steps(closings[_i].step_s);
    take_input(s, (struct input){.type = INPUT_HEALTH, .number = !closings[_i].is_stopped});
    go_to(6.5);
    stop(s);
    ck_assert_msg(has("> shards unready\n") == closings[_i].releases, "%s", seen);
}

CASE("N6: conflicts");

TEST(message_with_an_older_epoch_is_only_answered)
{
    own_all();
    HEAR(.owns = 15, .epoch = 1);
    go_to(6.2);
    SEES("6.138 > shards owns 0-3");
    LACKS("stop");
}

CASE("N5: giving");

TEST(disabled_node_waits_for_takers_but_unhealthy_node_does_not, .loops = 2)
{
    own_all();
    HEAR(.owns = 0);
    if (_i == 0) {
        set_shards(4, false);
    } else {
        take_input(s, (struct input){.type = INPUT_HEALTH, .number = 0});
    }
    for (int second = 7; second <= 13; second++) {
        go_to(second);
        HEAR(.owns = 0);
    }
    SEES(_i == 0 ? "12.000 shards stop 0-3 disabled" : "6.000 shards stop 0-3 disabled");
}

CASE("N6: conflicts");

TEST(conflict_stops_shard_and_keeps_it_listed, .loops = 2)
{
    own_all();
    HEAR(.owns = 1, .unready = true, .epoch = EPOCH_MAX, .layout = _i == 0 ? 4 : 5);
    SEES(_i == 0 ? "6.000 shards stop 0 conflict" : "6.000 shards stop 0-3 conflict");
    SEES("6.000 > shards owns 0-3");
    release(0);
    go_to(7.45);
    LACKS("owns 1-3");
    go_to(7.5);
    SEES("owns 1-3");
}

CASE("N7: plan");

TEST(plan_moves_the_minimum)
{
    const struct shard_set none = {0}, four = {{0x0f}}, three = {{0x70}};
    const struct shard_set *const owns[] = {&none, &three, &four};
    const uint16_t expected[] = {2, 2, 0, 0, 1, 1, 1};
    uint16_t targets[7];
    shard_plan(owns, 3, 7, targets);
    ck_assert_mem_eq(targets, expected, sizeof expected);
}

CASE("N8: sending");

TEST(idle_owner_sends_every_015_lease)
{
    own_all();
    go_to(7);
    ck_assert_str_eq(seen, "6.400 > shards owns 0-3\n6.400 shards until=9.340\n"
                           "6.850 > shards owns 0-3\n6.850 shards until=9.790\n");
}

TEST(want_is_answered_and_repeated_for_overdue_owner)
{
    go_to(3);
    HEAR(.owns = 1, .unready = true);
    go_to(6.4);
    SEES("6.138 > shards owns 1-3 wants 0");
    SEES("6.325 > shards owns 1-3 wants 0");
    go_to(8.2);
    HEAR(.wants = 1);
    SEES("8.200 > shards owns 0-3");
}

// --- N9 ------------------------------------------------------------------------------------------

CASE("N9: majority");

// Restarts the node in a group with voters of one letter each. Without a broker, a message counts
// as soon as it is sent.
static void restart_with_voters(const char *names, bool has_broker)
{
    script_free(s);
    s = script_new();
    struct engine_config *config = script_config(s);
    config->keepalive_ns = has_broker ? 100 * NS_PER_S : 0;
    config->steady_lease_ns = 3 * NS_PER_S;
    for (; *names != '\0'; names++) {
        config->voters[config->voter_count++] = name_hash((struct name){names, 1});
    }
    at(s, now_s);
    link_up(s);
    set_shards(4, true);
}

// `senders` has the voters that send `shards` meanwhile, which never want one.
static void go_with(const char *senders, double end_s)
{
    while (now_s < end_s - 1e-6) {
        go_to(now_s + 0.05);
        take_input(s, (struct input){.type = INPUT_SHARDS_SENT, .sent_ns = llround(now_s * 1e9)});
        for (const char *name = senders; *name != '\0'; name++) {
            HEAR(.name = name, .unready = true);
        }
    }
}

TEST(minority_takes_no_shard)
{
    restart_with_voters("mabcd", false);
    go_with("ax", 20);
    LACKS("wants");
    go_with("ab", 22.9);
    LACKS("wants");
    go_with("ab", 26);
    SEES("shards start 0-3");
}

// The others may take the shards 3.15 s after the cut at the earliest.
TEST(owner_stops_within_a_lease_of_the_majority)
{
    restart_with_voters("mab", false);
    go_with("ab", 10);
    SEES("shards start 0-3");
    go_with("", 20);
    SEES("12.940 shards stop 0-3");
}

TEST(owner_outlasts_the_loss_of_a_minority)
{
    restart_with_voters("mab", false);
    go_with("ab", 10);
    go_with("a", 30);
    SEES("shards start 0-3");
    LACKS("shards stop");
}

// The survivor of a pair has the witness's vote only when it leads.
TEST(owner_in_a_pair_has_time_for_an_election)
{
    restart_with_voters("ma", false);
    go_with("a", 10);
    go_with("", 20);
    SEES("15.880 shards stop 0-3");
}

TEST(broker_needs_no_majority)
{
    restart_with_voters("mab", true);
    go_to(20);
    SEES("shards start 0-3");
    LACKS("shards stop");
}
