// SPDX-License-Identifier: MIT
// Tests what optional health checks and --preempt-delay do to the steady role.
#include "daemon/order/ranking.h"
#include "util/time_units.h"

#include <check.h>

static struct ranking ranking;
static struct ranking_facts facts;

static void set_up(void)
{
    ranking = (struct ranking){0};
    facts = (struct ranking_facts){.is_leader = true, .is_eligible = true, .failures = 2};
}

static struct ranking_verdict step_at(int64_t seconds)
{
    return ranking_step(&ranking, &facts, seconds * NS_PER_S);
}

START_TEST(leader_hands_over_to_the_fewest_failures)
{
    ck_assert(step_at(1).must_ask);
    ranking_response(&ranking, "equal", 2);
    ck_assert(step_at(2).successor[0] == '\0');
    ranking_response(&ranking, "best", 0);
    ranking_response(&ranking, "better", 1);
    const struct ranking_verdict verdict = step_at(3);
    ck_assert_str_eq(verdict.successor, "best");
    ck_assert(!step_at(62).must_ask);
    ck_assert(step_at(63).must_ask);
}
END_TEST

START_TEST(queries_slow_down_and_end_with_the_failure)
{
    int queries = 0;
    for (int seconds = 1; seconds <= 32; seconds++) {
        queries += step_at(seconds).must_ask;
    }
    ck_assert_int_eq(queries, 7);
    ranking_response(&ranking, "late", 0);
    facts.failures = 0;
    const struct ranking_verdict verdict = step_at(50);
    ck_assert(!verdict.must_ask && verdict.successor[0] == '\0');
}
END_TEST

START_TEST(only_a_better_eligible_member_responds)
{
    ck_assert(ranking_must_respond(&(struct ranking_facts){.is_eligible = true, .failures = 1}, 2));
    ck_assert(
        !ranking_must_respond(&(struct ranking_facts){.is_eligible = true, .failures = 2}, 2));
    ck_assert(
        !ranking_must_respond(&(struct ranking_facts){.is_eligible = true, .failures = -1}, 2));
    ck_assert(!ranking_must_respond(&(struct ranking_facts){.failures = 0}, 2));
}
END_TEST

START_TEST(preempt_delay_restarts_after_each_interruption)
{
    facts = (struct ranking_facts){.is_eligible = true, .preempt_delay_ns = 10 * NS_PER_S};
    ck_assert(!step_at(1).may_preempt && !step_at(10).may_preempt && step_at(11).may_preempt);
    facts.is_eligible = false;
    ck_assert(!step_at(12).may_preempt);
    facts.is_eligible = true;
    ck_assert(!step_at(13).may_preempt && !step_at(22).may_preempt && step_at(23).may_preempt);
    facts.failures = 1;
    facts.preempt_delay_ns = 0;
    ck_assert(!step_at(24).may_preempt);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("ranking");
    TCase *tests = tcase_create("ranking");
    tcase_add_checked_fixture(tests, set_up, NULL);
    tcase_add_test(tests, leader_hands_over_to_the_fewest_failures);
    tcase_add_test(tests, queries_slow_down_and_end_with_the_failure);
    tcase_add_test(tests, only_a_better_eligible_member_responds);
    tcase_add_test(tests, preempt_delay_restarts_after_each_interruption);
    suite_add_tcase(suite, tests);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed != 0;
}
