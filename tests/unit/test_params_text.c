// SPDX-License-Identifier: MIT
// What an operator reads of parameters: those that differ alone, with their units.
#include <string.h>

#include "harness/test.h"
#include "lib/group/explain.h"

static const struct params slow = {
    .version = 3,
    .cycle_ns = 600 * NS_PER_S,
    .gap_ns = NS_PER_S / 4,
    .nodes = -1,
    .splits = 64,
    .n_hosts = 1000000,
    .force_in = true,
};

CASE("params_text");

TEST(what_differs_is_named_with_its_unit)
{
    struct params one = params_default;
    char text[EXPLAIN_PARAMS_MAX];
    one.cycle_ns = 600 * NS_PER_S;
    explain_params(&one, &params_default, text);
    ck_assert_str_eq(text, "cycle 600 s");
    explain_params(&params_default, &one, text);
    ck_assert_str_eq(text, "cycle 10 s");
    explain_params(&slow, &params_default, text);
    ck_assert_str_eq(text, "cycle 600 s, gap 0.25 s, nodes -1, splits 64, n_hosts 1000000, "
                           "force_in true");
}

TEST(a_version_is_no_difference)
{
    struct params other = params_default;
    char text[EXPLAIN_PARAMS_MAX] = "x";
    other.version = 7;
    explain_params(&params_default, &other, text);
    ck_assert_str_eq(text, "");
}

TEST(the_longest_numbers_fit)
{
    struct params most = slow;
    char text[EXPLAIN_PARAMS_MAX];
    most.cycle_ns = 86399999999999;
    most.gap_ns = 10000001;
    most.force_in = false;
    struct params other = {.force_in = true};
    explain_params(&most, &other, text);
    ck_assert_uint_lt(strlen(text), EXPLAIN_PARAMS_MAX - 1);
    ck_assert_ptr_nonnull(strstr(text, "force_in false"));
}
