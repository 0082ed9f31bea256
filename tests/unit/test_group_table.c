// SPDX-License-Identifier: MIT
// The seats of a link: what a table and a heap find is what a walk over all of them finds, however
// they have come and gone.
#include "lib/link/group_table.h"

#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { SEATS = 300, STEPS = 8000 };

static struct seats seats;
static struct link_seat all[SEATS];
static char groups[SEATS][16];
static bool is_taken[SEATS];
static uint32_t chance;

static uint32_t draw(uint32_t most)
{
    chance = chance * 1664525 + 1013904223;
    return (chance >> 8) % most;
}

static void set_up(void)
{
    seats = (struct seats){.last = &seats.first};
    memset(is_taken, 0, sizeof is_taken);
    for (int i = 0; i < SEATS; i++) {
        snprintf(groups[i], sizeof groups[i], "g%d", i);
        all[i] = (struct link_seat){.group = groups[i]};
    }
    chance = 1;
}

static void tear_down(void)
{
    seats_free(&seats);
}

static void change(int i)
{
    if (!is_taken[i]) {
        ck_assert(seats_add(&seats, &all[i]));
        is_taken[i] = true;
    } else if (draw(3) == 0) {
        seats_remove(&seats, &all[i]);
        is_taken[i] = false;
    } else {
        seats_set_due(&seats, &all[i], draw(50));
    }
}

// In the order in which they were taken; the first one of those that are due first.
static const struct link_seat *walk(uint32_t *count)
{
    const struct link_seat *first = NULL, *before = NULL;
    bool is_in_order = true;
    *count = 0;
    for (const struct link_seat *seat = seats.first; seat != NULL; seat = seat->next) {
        is_in_order &= before == NULL || before->number < seat->number;
        first = first == NULL || seat->due_ns < first->due_ns ? seat : first;
        before = seat;
        ++*count;
    }
    ck_assert(is_in_order);
    return first;
}

START_TEST(they_are_found_as_by_a_walk)
{
    char channel[20];
    uint32_t count;
    for (int step = 0; step < STEPS; step++) {
        int i = (int)draw(SEATS);
        change((int)draw(SEATS));
        ck_assert_ptr_eq(seats_next_due(&seats), walk(&count));
        ck_assert_uint_eq(count, seats.count);
        snprintf(channel, sizeof channel, "%s%s", groups[i], step % 2 == 0 ? "/@" : "");
        ck_assert_ptr_eq(seats_find(&seats, channel), is_taken[i] ? &all[i] : NULL);
    }
}
END_TEST

START_TEST(a_name_that_begins_like_another_is_another)
{
    ck_assert_ptr_null(seats_find(&seats, "g1"));
    ck_assert(seats_add(&seats, &all[1]));
    ck_assert_ptr_eq(seats_find(&seats, "g1/@"), &all[1]);
    ck_assert_ptr_null(seats_find(&seats, "g11"));
    ck_assert_ptr_null(seats_find(&seats, "g"));
    ck_assert_ptr_null(seats_find(&seats, ""));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("seats");
    TCase *tests = tcase_create("seats");
    tcase_add_checked_fixture(tests, set_up, tear_down);
    tcase_add_test(tests, they_are_found_as_by_a_walk);
    tcase_add_test(tests, a_name_that_begins_like_another_is_another);
    suite_add_tcase(suite, tests);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
