// SPDX-License-Identifier: MIT
// What the results of a check of a service come to.
#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "daemon/hooks/health.h"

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

START_TEST(so_many_in_a_row_change_the_verdict)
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
END_TEST

int main(void)
{
    Suite *suite = suite_create("health");
    TCase *tests = tcase_create("health");
    tcase_add_loop_test(tests, so_many_in_a_row_change_the_verdict, 0,
                        sizeof series / sizeof *series);
    suite_add_tcase(suite, tests);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
