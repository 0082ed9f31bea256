// SPDX-License-Identifier: MIT
// Tests the queue of lines that waits for a slow reader: what is taken is whole, in order, and
// nothing is missing that was not counted.
#include "daemon/base/async_writer.h"
#include "harness/test.h"

#include <stdlib.h>
#include <string.h>

static struct line_queue *lines;
static char taken[LINE_MAX_BYTES];

static void set_up(void)
{
    lines = calloc(1, sizeof *lines);
    ck_assert_ptr_nonnull(lines);
}

static void tear_down(void)
{
    free(lines);
}

static char line[LINE_MAX_BYTES];

static unsigned put(int source, int number, size_t len)
{
    struct line_stamp stamp = {source, number, 1000 * (int64_t)number};
    memset(line, 'a' + number % 26, len);
    return line_queue_push(lines, &stamp, line, len);
}

static void check_taken(int number, size_t len)
{
    ck_assert_uint_eq(line_queue_pop(lines, taken), len);
    memset(line, 'a' + number % 26, len);
    ck_assert_mem_eq(taken, line, len);
}

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("lines");

TEST(lines_come_out_as_they_went_in)
{
    struct lost_lines lost;
    ck_assert_uint_eq(line_queue_pop(lines, taken), 0);
    for (int round = 0; round < 1000; round++) { // several times around the circle
        put(0, round, 1);
        put(1, round + 1, LINE_MAX_BYTES);
        check_taken(round, 1);
        put(0, round + 2, 777);
        check_taken(round + 1, LINE_MAX_BYTES);
        check_taken(round + 2, 777);
    }
    ck_assert_uint_eq(line_queue_pop(lines, taken), 0);
    ck_assert(!line_queue_pop_lost(lines, &lost));
}

TEST(without_room_the_oldest_go_and_are_counted)
{
    struct lost_lines lost;
    int number = 0;
    while (put(0, number, 1000) == 0) {
        number++;
    }
    ck_assert_int_gt(number, LINE_QUEUE_BYTES / 1100);
    ck_assert_uint_eq(put(0, number + 1, LINE_MAX_BYTES), 0); // there is room for more now
    ck_assert(line_queue_pop_lost(lines, &lost));
    ck_assert_uint_gt(lost.count, 0);
    ck_assert_uint_lt(lost.count, LINE_QUEUE_BYTES / 7000);
    ck_assert_int_eq(lost.last.time_ms, (int64_t)lost.count - 1);
    ck_assert_int_eq(lost.last.mono_ns, 1000 * lost.last.time_ms);
    ck_assert(!line_queue_pop_lost(lines, &lost));
    for (int i = (int)lost.count; i <= number; i++) {
        check_taken(i, 1000);
    }
    check_taken(number + 1, LINE_MAX_BYTES);
    ck_assert_uint_eq(line_queue_pop(lines, taken), 0);
}

TEST(each_source_is_told_what_it_lost)
{
    struct lost_lines lost;
    uint64_t counts[LINE_SOURCES_MAX] = {0};
    unsigned dropped = 0;
    for (int number = 0; number < 1000; number++) {
        dropped += put(number % 3 == 0 ? 0 : LINE_SOURCES_MAX - 1, number, 1000);
    }
    while (line_queue_pop_lost(lines, &lost)) {
        ck_assert_uint_eq(counts[lost.last.source], 0);
        counts[lost.last.source] = lost.count;
    }
    ck_assert_uint_eq(counts[0], (dropped + 2) / 3);
    ck_assert_uint_eq(counts[0] + counts[LINE_SOURCES_MAX - 1], dropped);
}
