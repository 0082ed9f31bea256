// SPDX-License-Identifier: MIT
// The seats of a link: what a table and a heap find is what a walk over all of them finds, however
// they have come and gone.
#include "harness/test.h"
#include "lib/link/group_table.h"

#include <stdio.h>
#include <string.h>

enum { GROUP_COUNT = 300, STEPS = 8000 };

static struct group_table group_table;
static struct link_group all[GROUP_COUNT];
static char groups[GROUP_COUNT][16];
static bool is_taken[GROUP_COUNT];
static uint32_t chance;

static uint32_t draw(uint32_t most)
{
    chance = chance * 1664525 + 1013904223;
    return (chance >> 8) % most;
}

static void set_up(void)
{
    group_table = (struct group_table){.last = &group_table.first};
    memset(is_taken, 0, sizeof is_taken);
    for (int i = 0; i < GROUP_COUNT; i++) {
        snprintf(groups[i], sizeof groups[i], "g%d", i);
        all[i] = (struct link_group){.group = groups[i]};
    }
    chance = 1;
}

static void tear_down(void)
{
    group_table_free(&group_table);
}

static void change(int i)
{
    if (!is_taken[i]) {
        ck_assert(group_table_add(&group_table, &all[i]));
        is_taken[i] = true;
    } else if (draw(3) == 0) {
        group_table_remove(&group_table, &all[i]);
        is_taken[i] = false;
    } else {
        group_table_set_deadline(&group_table, &all[i], draw(50));
    }
}

// In the order in which they were taken; the first one of those that are due first.
static const struct link_group *walk(uint32_t *count)
{
    const struct link_group *first = NULL, *before = NULL;
    bool is_in_order = true;
    *count = 0;
    for (const struct link_group *handle = group_table.first; handle != NULL;
         handle = handle->next) {
        is_in_order &= before == NULL || before->number < handle->number;
        first = first == NULL || handle->due_ns < first->due_ns ? handle : first;
        before = handle;
        ++*count;
    }
    ck_assert(is_in_order);
    return first;
}

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("seats");

TEST(they_are_found_as_by_a_walk)
{
    char channel[20];
    uint32_t count;
    for (int step = 0; step < STEPS; step++) {
        int i = (int)draw(GROUP_COUNT);
        change((int)draw(GROUP_COUNT));
        ck_assert_ptr_eq(group_table_earliest(&group_table), walk(&count));
        ck_assert_uint_eq(count, group_table.count);
        snprintf(channel, sizeof channel, "%s%s", groups[i], step % 2 == 0 ? "/@" : "");
        ck_assert_ptr_eq(group_table_find(&group_table, channel), is_taken[i] ? &all[i] : NULL);
    }
}

TEST(a_name_that_begins_like_another_is_another)
{
    ck_assert_ptr_null(group_table_find(&group_table, "g1"));
    ck_assert(group_table_add(&group_table, &all[1]));
    ck_assert_ptr_eq(group_table_find(&group_table, "g1/@"), &all[1]);
    ck_assert_ptr_null(group_table_find(&group_table, "g11"));
    ck_assert_ptr_null(group_table_find(&group_table, "g"));
    ck_assert_ptr_null(group_table_find(&group_table, ""));
}
