// SPDX-License-Identifier: MIT
// The rate limit of repeated warnings.
#include "daemon/base/log_limit.h"
#include "harness/test.h"

#include <stdio.h>

static struct log_limit limit;

// Returns the line as it is logged at that second, or NULL.
static const char *logged(const char *text, int second)
{
    static char line[128];
    snprintf(line, sizeof line, "%s", text);
    return log_limit_admit(&limit, line, sizeof line, second * INT64_C(1000000000)) ? line : NULL;
}

CASE("log_limit");

TEST(a_repeated_line_is_logged_three_times_and_then_once_a_minute)
{
    ck_assert_pstr_eq(logged("a", 1), "a");
    ck_assert_pstr_eq(logged("a", 2), "a");
    ck_assert_pstr_eq(logged("a", 3), "a (repeats are now logged once a minute)");
    for (int second = 4; second < 63; second++) {
        char other[16];
        snprintf(other, sizeof other, "line %d", second);
        ck_assert_pstr_eq(logged(other, second), other);
        ck_assert_ptr_null(logged("a", second));
    }
    ck_assert_pstr_eq(logged("a", 63), "a (59 repeats were not logged)");
    ck_assert_ptr_null(logged("a", 64));
    ck_assert_pstr_eq(logged("a", 200), "a (1 repeats were not logged)");
    ck_assert_pstr_eq(logged("a", 201), "a");
}
