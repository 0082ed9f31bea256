// SPDX-License-Identifier: MIT
// Tests the filter that detects Serf user events that arrive too late. An event has no timestamp,
// but it has a number, its Lamport time, which exceeds all numbers that its sender has seen. An
// event is therefore stale if its number is below one that was seen here 2 s earlier. The filter
// records the highest number in each step of 250 ms. Its threshold is the highest number that is at
// least 2 s old.

#include "harness/test.h"
#include "transports/serf/lamport.h"

static struct serf_lamport filter;

static void set_up(void)
{
    filter = (struct serf_lamport){0};
}

// Passes an event to the filter, which also records its number.
static bool is_stale(uint64_t number, int64_t now_ms)
{
    return serf_lamport_is_stale(&filter, number, now_ms);
}

// The timeout allows for long loops in an unoptimized build on a busy machine.
FIXTURE(.set_up = set_up, .timeout_s = 60);
CASE("stale Serf events");

TEST(no_event_is_stale_in_the_first_2_s)
{
    ck_assert(!is_stale(7, 0));
    ck_assert(!is_stale(3, 0));
    ck_assert(!is_stale(9, 0));
    ck_assert(!is_stale(1, 1999));
}

TEST(event_below_a_number_seen_2_s_earlier_is_stale)
{
    ck_assert(!is_stale(7, 0));
    ck_assert(!is_stale(6, 2000)); // the 2 s count from the end of the step that recorded 7
    ck_assert(is_stale(6, 2250));
    ck_assert(is_stale(0, 2250));
    ck_assert(!is_stale(8, 2250));
}

// An event with the same number comes from a Serf agent that has missed the last event.
TEST(event_with_the_same_number_is_not_stale)
{
    ck_assert(!is_stale(7, 0));
    ck_assert(!is_stale(7, 5000));
    ck_assert(!is_stale(7, 10000));
}

TEST(stale_event_does_not_lower_the_threshold)
{
    ck_assert(!is_stale(7, 0));
    ck_assert(is_stale(3, 3000));
    ck_assert(is_stale(3, 6000));
    ck_assert(!is_stale(8, 6000));
}

TEST(threshold_trails_a_steady_stream_by_about_2_s)
{
    ck_assert(!is_stale(7, 0));
    for (int64_t now_ms = 100; now_ms <= 5000; now_ms += 100) {
        uint64_t number = 7 + (uint64_t)now_ms / 100;
        ck_assert(!is_stale(number, now_ms));
        if (now_ms > 2500) {
            ck_assert(!is_stale(number - 20, now_ms));
            ck_assert(is_stale(number - 24, now_ms));
        }
    }
}

TEST(highest_number_of_a_step_becomes_the_threshold)
{
    ck_assert(!is_stale(7, 0));
    ck_assert(!is_stale(9, 100));
    ck_assert(!is_stale(8, 200));
    ck_assert(is_stale(8, 2250));
    ck_assert(!is_stale(9, 2250));
}

// The numbers can jump when a partition heals, because the other side may have counted further.
TEST(event_with_a_higher_number_is_never_stale)
{
    for (int64_t now_ms = 0; now_ms < 30000; now_ms += 3000) {
        ck_assert(!is_stale(1 + (uint64_t)now_ms * 1000, now_ms));
    }
}

TEST(bogus_huge_number_is_forgotten_after_a_minute)
{
    ck_assert(!is_stale(7, 0));
    ck_assert(!is_stale(UINT64_MAX, 1000));
    ck_assert(!is_stale(8, 2000));
    ck_assert(is_stale(9, 5000));
    ck_assert(is_stale(10, 60000));
    ck_assert(!is_stale(11, 61250));
    ck_assert(is_stale(10, 63500));
}

TEST(rising_numbers_at_any_rate_are_accepted_and_do_not_overflow_the_filter)
{
    uint64_t number = 0;
    for (int64_t step_ms = 1; step_ms < 5000; step_ms = step_ms * 3 / 2 + 1) {
        set_up();
        for (int64_t i = 0; i < 10000; i++) {
            ck_assert(!is_stale(++number, i * step_ms));
            ck_assert_int_le(filter.count, SERF_LAMPORT_STEPS);
        }
    }
}
