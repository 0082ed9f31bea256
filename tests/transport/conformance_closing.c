// SPDX-License-Identifier: MIT
// The conformance tests for close(): it may be orderly or abrupt, works at any moment, and leaves
// nothing behind. endpoints.h explains the endpoints and their numbered messages. `fixture`
// describes the transport under test (conformance.h).
#include "endpoints.h"
#include "harness/test.h"

enum {
    CLOSED_MS = 1600, // an orderly close may take a second
    MOMENTS = 16,
    CYCLES = 5,
};

FIXTURE(.set_up = set_up_ends, .tear_down = tear_down_ends, .timeout_s = CONFORMANCE_TIMEOUT_S);

TEST(an_orderly_close_delivers_what_was_sent)
{
    start_ends(3, "g");
    for (int i = 0; i < fixture->window; i++) {
        send_next(0, "g");
    }
    host_close(&ends[0], true);
    RUN_UNTIL(ends[0].closeds == 1, CLOSED_MS);
    for (int i = 1; i <= fixture->window; i++) {
        RUN_UNTIL(all_received(0, i), fixture->delivery_ms);
    }
    ck_assert_int_eq(ends[0].downs, 0);
    send_until_received(1, 2, "g"); // the others are not affected
}

static void close_orderly(struct host *end)
{
    host_close(end, true);
}

static void close_inside_message(struct host *end, const char *group, const void *bytes, size_t len)
{
    (void)group;
    (void)bytes;
    (void)len;
    host_close(end, true);
}

// The host fails the test if any callback except closed() follows close().
TEST(close_works_inside_up_callback)
{
    struct host *end = prepare_end();
    end->in_up = close_orderly;
    host_open(end);
    host_join(end, "g");
    RUN_UNTIL(end->closeds == 1, fixture->up_ms + CLOSED_MS);
    ck_assert_int_eq(end->ups, 1);
}

TEST(close_inside_message_callback_ends_the_messages)
{
    start_ends(3, "g");
    ends[1].in_message = close_inside_message;
    for (int i = 0; i < fixture->window; i++) {
        send_next(0, "g");
    }
    RUN_UNTIL(ends[1].closeds == 1, fixture->delivery_ms + CLOSED_MS);
    ck_assert_int_eq(ends[1].messages, 1);
    send_until_received(0, 2, "g");
}

TEST(close_works_inside_down_callback, .unless = fixture->kill == NULL)
{
    start_ends(1, "g");
    ends[0].in_down = close_orderly;
    fixture->kill(0);
    RUN_UNTIL(ends[0].closeds == 1, fixture->down_ms + CLOSED_MS);
    ck_assert_int_eq(ends[0].downs, 1);
}

// Opens the endpoint, and closes it after `iterations` runs of the loops: orderly if that number is
// even.
static void close_after(struct host *end, int iterations)
{
    host_open(end);
    host_join(end, "g");
    for (int i = 0; i < iterations; i++) {
        hosts_turn(10);
    }
    host_close(end, iterations % 2 == 0);
    RUN_UNTIL(end->closeds == 1, CLOSED_MS);
    remove_end();
}

TEST(close_works_at_any_moment_after_open)
{
    start_ends(1, "g");
    for (int i = 0; i < MOMENTS; i++) {
        close_after(prepare_end(), i);
    }
    ck_assert_int_eq(ends[0].downs, 0);
}

TEST(close_works_between_two_connection_attempts, .unless = fixture->kill == NULL)
{
    start_ends(1, "g");
    fixture->kill(0);
    remove_end();
    for (int i = 0; i < MOMENTS; i += 2) {
        close_after(prepare_end_alone(), 2 * i);
    }
}

TEST(close_completes_although_the_server_is_frozen, .unless = fixture->freeze == NULL)
{
    start_ends(1, "g");
    fixture->freeze(0);
    send_next(0, "g");
    host_close(&ends[0], true);
    RUN_UNTIL(ends[0].closeds == 1, CLOSED_MS);
}

// The endpoint sends only before an orderly close. A Serf agent crashes if a stream ends just
// before the agent delivers an event on it, and only an orderly close waits for that event.
static void open_and_close(bool orderly)
{
    struct host *end = prepare_end();
    host_open(end);
    host_join(end, "g");
    host_join(end, "other");
    RUN_UNTIL(end->is_up, fixture->up_ms);
    if (orderly) {
        host_say(end, "other", "nobody hears this");
    }
    host_leave(end, "other");
    host_close(end, orderly);
    remove_end();
}

// The first cycle does not count, because a library may open descriptors that it keeps for ever.
TEST(close_leaks_no_descriptor)
{
    open_and_close(true);
    int before = count_fds();
    for (int i = 0; i < CYCLES; i++) {
        open_and_close(i % 2 == 0);
    }
    RUN_UNTIL(count_fds() == before, 1000);
}
