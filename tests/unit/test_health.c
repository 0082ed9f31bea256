// SPDX-License-Identifier: MIT
// What the results of a check of a service come to.
#include <string.h>

#include "daemon/hooks/health.h"
#include "harness/test.h"

CASE("health");

// Results, + and -, and the verdict after each: F fit, u unfit.
static const struct {
    int rise, fall;
    const char *results, *verdicts;
} series[] = {
    {1, 1, "+-+", "FuF"},
    {1, 1, "-+", "uF"},
    {2, 3, "+--+---+-++", "FFFFFFuuuuF"}, // the very first counts alone
    {2, 3, "-+-++", "uuuuF"},
};

TEST(so_many_in_a_row_change_the_verdict, .loops = sizeof series / sizeof *series)
{
    struct health_state state = {.rise = series[_i].rise, .fall = series[_i].fall};
    for (size_t i = 0; i < strlen(series[_i].results); i++) {
        bool was_healthy = state.is_healthy;
        bool is_new = health_state_update(&state, series[_i].results[i] == '+');
        ck_assert_msg(state.is_healthy == (series[_i].verdicts[i] == 'F'), "result %zu", i + 1);
        ck_assert(is_new ==
                  (i == 0 || state.is_healthy != was_healthy)); // the first is always told
    }
}
