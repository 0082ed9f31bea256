// SPDX-License-Identifier: MIT
// Backoff, the rate limit and time conversions.
#include "os/backoff.h"
#include "os/clock.h"
#include "os/ratelimit.h"

#include <check.h>
#include <stdlib.h>

START_TEST(the_backoff_doubles_up_to_its_maximum)
{
    struct backoff backoff = backoff_make(100, 300);
    ck_assert(!backoff_is_active(&backoff));
    ck_assert_uint_eq(backoff_take_ms(&backoff), 100);
    ck_assert(backoff_is_active(&backoff));
    ck_assert_uint_eq(backoff_take_ms(&backoff), 200);
    ck_assert_uint_eq(backoff_take_ms(&backoff), 300);
    ck_assert_uint_eq(backoff_take_ms(&backoff), 300);
    backoff_reset(&backoff);
    ck_assert_uint_eq(backoff_take_ms(&backoff), 100);
}
END_TEST

START_TEST(jitter_stays_within_a_quarter_of_the_delay)
{
    for (int i = 0; i < 100; i++) {
        uint64_t delay_ms = jitter_around_ms(1000);
        ck_assert(delay_ms >= 750 && delay_ms <= 1250);
    }
}
END_TEST

START_TEST(the_rate_limit_allows_one_line_a_minute)
{
    struct ratelimit limit = {0};
    ck_assert(ratelimit_allow(&limit, 0));
    ck_assert(!ratelimit_allow(&limit, 60 * NS_PER_S - 1));
    ck_assert(ratelimit_allow(&limit, 60 * NS_PER_S));
    ck_assert_uint_eq(limit.count, 3);
}
END_TEST

START_TEST(times_are_converted)
{
    struct timespec spec = clock_timespec(3 * NS_PER_S + 7);
    ck_assert(spec.tv_sec == 3 && spec.tv_nsec == 7);
    struct utc_text utc = utc_text(INT64_C(1000000000007));
    ck_assert_str_eq(utc.text, "2001-09-09T01:46:40.007Z");
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("os");
    TCase *tests = tcase_create("os");
    tcase_add_test(tests, the_backoff_doubles_up_to_its_maximum);
    tcase_add_test(tests, jitter_stays_within_a_quarter_of_the_delay);
    tcase_add_test(tests, the_rate_limit_allows_one_line_a_minute);
    tcase_add_test(tests, times_are_converted);
    suite_add_tcase(suite, tests);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
