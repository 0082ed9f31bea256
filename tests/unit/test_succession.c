// SPDX-License-Identifier: MIT
// The clauses of the watchdog's rule (L12) that random worlds rarely reach.
#include "base/util/time_units.h"
#include "harness/test.h"
#include "service/rules/sequence.h"
#include "service/rules/succession.h"

static struct succession state;
static int64_t now_ns;

static uint64_t step(enum succession_input_type type, uint64_t epoch)
{
    return succession_step(&state, (struct succession_input){type, epoch, now_ns + 3 * NS_PER_S, 5},
                           false, now_ns);
}

static void lead_and_step_down(void)
{
    state = (struct succession){0};
    step(SUCCESSION_TIMEOUT, 0);
    step(SUCCESSION_STEADY, 10);
    now_ns += 20 * NS_PER_S;
    step(SUCCESSION_STEADY, 10);
    ck_assert(!succession_must_wait(&state, now_ns));
    step(SUCCESSION_UNSTEADY, 10);
    ck_assert(succession_must_wait(&state, now_ns));
}

FIXTURE(.set_up = lead_and_step_down);
CASE("L12: watchdog");

TEST(only_the_first_successor_gets_a_report)
{
    ck_assert_uint_eq(step(SUCCESSION_OTHER_LEADER, 9), 0);
    ck_assert_uint_eq(step(SUCCESSION_OTHER_LEADER, 11), 11);
    ck_assert_uint_eq(step(SUCCESSION_OTHER_LEADER, 12), 11);
}

TEST(a_late_successor_gets_no_report)
{
    now_ns += 7 * NS_PER_S;
    ck_assert_uint_eq(step(SUCCESSION_OTHER_LEADER, 11), 0);
}

TEST(its_own_successor_does_not_wait)
{
    step(SUCCESSION_STEADY, 11);
    ck_assert(!succession_must_wait(&state, now_ns));
}

TEST(a_returning_leader_needs_a_report_for_its_epoch)
{
    step(SUCCESSION_OTHER_LEADER, 11);
    step(SUCCESSION_STEADY, 12);
    step(SUCCESSION_CLEAN_STOP, 10);
    ck_assert(succession_must_wait(&state, now_ns));
    step(SUCCESSION_CLEAN_STOP, 12);
    ck_assert(!succession_must_wait(&state, now_ns));
}

TEST(a_failed_stop_counts_after_the_grace_period)
{
    struct sequence sequence = {SEQUENCE_STOPPING, .grace_ns = 90 * NS_PER_S,
                                .items = {{ITEM_EXTERNAL, .phase = PHASE_ACTIVE}}};
    ck_assert_int_eq(sequence_next(&sequence, 0).action, ACTION_STOP);
    sequence_result(&sequence, 0, RESOURCE_FAILED, 0, 0);
    ck_assert_int_eq(sequence_find_stuck(&sequence, 89 * NS_PER_S), -1);
    ck_assert_int_eq(sequence_find_stuck(&sequence, 90 * NS_PER_S), 0);
    ck_assert_int_eq(sequence_next(&sequence, 90 * NS_PER_S).action, ACTION_STOP);
    sequence_result(&sequence, 0, RESOURCE_STOPPED, 0, 90 * NS_PER_S);
    ck_assert_int_eq(sequence_find_stuck(&sequence, 90 * NS_PER_S), -1);
}

TEST(a_command_that_outlives_its_kill_is_stuck)
{
    struct sequence sequence = {SEQUENCE_STOPPING,
                                .items = {{ITEM_PROCESS, .phase = PHASE_ACTIVE}}};
    for (int second = 1; second <= 31; second++) {
        ck_assert_int_eq(sequence_next(&sequence, second * NS_PER_S).action, ACTION_KILL);
        sequence_result(&sequence, 0, RESOURCE_CHANGING, 0, second * NS_PER_S);
        ck_assert_int_eq(sequence_find_stuck(&sequence, second * NS_PER_S), second < 31 ? -1 : 0);
    }
}

// --- Disks ---------------------------------------------------------------------------------------

static void follow_a_leader_with_disks(void)
{
    state = (struct succession){.unmount_ns = 60 * NS_PER_S};
    step(SUCCESSION_OTHER_LEADER, 10);
}

static bool waits_as_leader(uint64_t epoch)
{
    step(SUCCESSION_STEADY, epoch);
    return succession_must_wait(&state, now_ns);
}

FIXTURE(.set_up = follow_a_leader_with_disks);
CASE("L12: disks");

TEST(successor_waits_for_the_stop_timeout)
{
    ck_assert(waits_as_leader(11));
    ck_assert(succession_must_wait(&state, now_ns + 59 * NS_PER_S));
    ck_assert(!succession_must_wait(&state, now_ns + 60 * NS_PER_S));
}

TEST(report_does_not_cover_a_later_leader)
{
    step(SUCCESSION_UNMOUNTED, 10);
    step(SUCCESSION_OTHER_LEADER, 11);
    ck_assert(waits_as_leader(12));
}

TEST(old_report_does_not_count)
{
    step(SUCCESSION_UNMOUNTED, 10);
    now_ns += 7 * NS_PER_S;
    ck_assert(waits_as_leader(11));
}

TEST(report_lasts_while_the_service_is_stopped, .loops = 2)
{
    bool is_cut_off = _i == 1;
    step(SUCCESSION_UNMOUNTED, 10);
    for (int i = 0; i < 10; i++) {
        now_ns += (is_cut_off && i == 5 ? 8 : 3) * NS_PER_S;
        succession_renew_disk_report(&state, now_ns);
    }
    ck_assert(waits_as_leader(11) == is_cut_off);
}

TEST(leader_that_still_waits_offers_no_disks)
{
    ck_assert(waits_as_leader(11));
    step(SUCCESSION_UNSTEADY, 11);
    ck_assert(!succession_offer_disks(&state, false, now_ns));
}

TEST(disks_are_offered_only_unmounted_and_under_the_lease)
{
    step(SUCCESSION_UNMOUNTED, 10);
    ck_assert(!waits_as_leader(11));
    step(SUCCESSION_UNSTEADY, 11);
    ck_assert(!succession_offer_disks(&state, true, now_ns));
    ck_assert(!succession_offer_disks(&state, false, now_ns + 3 * NS_PER_S));
    ck_assert(succession_offer_disks(&state, false, now_ns));
}

TEST(leader_does_not_wait_for_itself_after_an_outage)
{
    step(SUCCESSION_UNMOUNTED, 10);
    ck_assert(!waits_as_leader(11));
    step(SUCCESSION_UNSTEADY, 11);
    now_ns += 50 * NS_PER_S;
    ck_assert(!waits_as_leader(12));
}
