// SPDX-License-Identifier: MIT
// The pauses of a notifier.
#include "base/util/time_units.h"
#include "daemon/hooks/retry_rule.h"
#include "harness/test.h"

enum { OTHER_EVENT = -1, ATTEMPTS = 7 };

static struct retry_rule rule_of(int interval_s)
{
    if (interval_s == OTHER_EVENT) {
        return (struct retry_rule){0};
    }
    return (struct retry_rule){.is_for_alerts = true, .interval_ns = interval_s * NS_PER_S};
}

CASE("pauses");

static const struct {
    int interval_s;
    struct retry_failure failure;
    double pauses_s[ATTEMPTS];
} series[] = {
    {OTHER_EVENT, {false, 0}, {0.5, 1, 2, 4, 8, 16, 30}},
    {OTHER_EVENT, {true, 0}, {0.5, 1, 2, 4, 8, 16, 30}},
    {OTHER_EVENT, {false, 3}, {3, 3, 3, 4, 8, 16, 30}},
    {OTHER_EVENT, {false, INT64_MAX}, {3600, 3600, 3600, 3600, 3600, 3600, 3600}},
    {360, {false, 0}, {0.5, 1, 2, 4, 8, 16, 30}},
    {360, {true, 0}, {30, 60, 120, 240, 360, 360, 360}},
    {360, {true, 100}, {100, 100, 120, 240, 360, 360, 360}},
    {360, {false, 2000}, {360, 360, 360, 360, 360, 360, 360}},
    {3, {true, 2000}, {3, 3, 3, 4, 8, 16, 30}},
    {0, {true, 2000}, {0.5, 1, 2, 4, 8, 16, 30}},
};

TEST(each_message_has_the_same_series_of_pauses, .loops = (int)(sizeof series / sizeof *series))
{
    struct retry_rule rule = rule_of(series[_i].interval_s);
    for (int message = 0; message < 2; message++) {
        for (int i = 0; i < ATTEMPTS; i++) {
            const int64_t expected_ns = (int64_t)(series[_i].pauses_s[i] * 1e9);
            ck_assert_int_eq(retry_rule_fail(&rule, series[_i].failure), expected_ns);
        }
        ck_assert_int_eq(retry_rule_end(&rule, 0), 0);
    }
}

TEST(only_possible_copies_lengthen_the_long_pause)
{
    struct retry_rule rule = rule_of(86400);
    const struct retry_failure refused = {0}, doubtful = {.may_have_arrived = true};
    for (int i = 0; i < 1000; i++) {
        retry_rule_fail(&rule, refused);
    }
    ck_assert_int_eq(retry_rule_fail(&rule, doubtful), 30 * NS_PER_S);
    for (int i = 0; i < 1000; i++) {
        retry_rule_fail(&rule, doubtful);
    }
    ck_assert_int_eq(retry_rule_fail(&rule, doubtful), 86400 * NS_PER_S);
    ck_assert_int_eq(retry_rule_fail(&rule, refused), 30 * NS_PER_S);
}

TEST(retry_after_of_an_abandoned_message_delays_the_next)
{
    struct retry_rule alerts = rule_of(360), other = rule_of(OTHER_EVENT);
    ck_assert_int_eq(retry_rule_end(&alerts, 2000), 360 * NS_PER_S);
    ck_assert_int_eq(retry_rule_end(&other, 2000), 2000 * NS_PER_S);
}
