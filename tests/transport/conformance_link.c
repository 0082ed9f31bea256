// SPDX-License-Identifier: MIT
// The conformance tests for the link: it comes up and goes down in time, and each down() has a
// readable reason. endpoints.h explains the endpoints and their numbered messages. `fixture`
// describes the transport under test (conformance.h).
#include "endpoints.h"
#include "harness/test.h"

#include <errno.h>
#include <string.h>

enum { STALE = 50, QUIET_MS = 1000 };

// Checks that the down reason is one line of text. It must have no URL, which could show a
// password.
static void check_reason(const struct host *end)
{
    ck_assert_msg(strlen(end->reason) > 10 && contains(end->reason, " ") &&
                      !contains(end->reason, "://") && !contains(end->reason, "\n"),
                  "no sentence: %s", end->reason);
}

static void start_server(void)
{
    for (int i = 0; i < (fixture->own_servers ? 3 : 1); i++) {
        fixture->start(i);
    }
}

FIXTURE(.set_up = set_up_ends, .tear_down = tear_down_ends, .timeout_s = CONFORMANCE_TIMEOUT_S);

TEST(link_comes_up_in_time)
{
    struct host *end = prepare_end();
    host_open(end);
    host_join(end, "g");
    // The link cannot be up yet, because up() comes only from the loop.
    ck_assert_int_eq(try_send_next(0, "g", MESSAGE_BYTES), -ENOTCONN);
    RUN_UNTIL(end->is_up, fixture->up_ms);
    ck_assert_int_eq(end->downs, 0);
}

TEST(link_comes_up_although_its_group_was_left)
{
    struct host *end = prepare_end();
    host_open(end);
    host_join(end, "g");
    host_leave(end, "g");
    RUN_UNTIL(end->is_up, fixture->up_ms);
}

TEST(link_comes_up_without_a_group)
{
    struct host *end = prepare_end();
    host_open(end);
    start_ends(1, "g");
    RUN_UNTIL(end->is_up, fixture->up_ms);
    host_join(end, "g");
    send_until_received(0, 1, "g");
}

TEST(message_sent_before_up_is_refused_and_never_delivered)
{
    host_open(prepare_end());
    host_join(&ends[0], "g");
    for (int i = 0; i < STALE; i++) {
        ck_assert_int_eq(host_send(&ends[0], "g", "stale", 5), -ENOTCONN);
    }
    start_ends(1, "g");
    RUN_UNTIL(ends[0].is_up, fixture->up_ms);
    send_until_received(0, 1, "g"); // a stale message has no number, and would fail the test
}

TEST(link_comes_up_when_its_server_starts_later, .unless = fixture->kill == NULL)
{
    for (int i = 0; i < 2; i++) {
        struct host *end = prepare_end();
        fixture->kill(i);
        host_open(end);
        host_join(end, "g");
    }
    for (int i = 0; i < 2; i++) {
        RUN_UNTIL(ends[i].downs > 0, fixture->down_ms);
        check_reason(&ends[i]);
        ck_assert_int_eq(ends[i].ups, 0);
    }
    for (int i = 0; i < 2; i++) {
        fixture->start(i);
        RUN_UNTIL(ends[i].is_up, fixture->return_ms);
    }
    send_until_received(0, 1, "g");
    send_until_received(1, 0, "g");
}

// The host fails the test if the same reason is reported twice in a row. Endpoints that have their
// own servers are not affected by the kill.
TEST(killed_server_takes_the_link_down_with_a_reason, .unless = fixture->kill == NULL)
{
    start_ends(3, "g");
    fixture->kill(0);
    RUN_UNTIL(!ends[0].is_up, fixture->down_ms);
    check_reason(&ends[0]);
    ck_assert_int_eq(try_send_next(0, "g", MESSAGE_BYTES), -ENOTCONN);
    hosts_run_for(QUIET_MS);
    check_reason(&ends[0]);
    ck_assert_int_eq(try_send_next(0, "g", MESSAGE_BYTES), -ENOTCONN);
    if (fixture->own_servers) {
        send_until_received(1, 2, "g");
        send_until_received(2, 1, "g");
        ck_assert_int_eq(ends[1].downs + ends[2].downs, 0);
    }
}

static void restart_and_await_links(void)
{
    start_server();
    for (int i = 0; i < 3; i++) {
        RUN_UNTIL(ends[i].is_up, fixture->return_ms);
    }
}

TEST(link_returns_with_its_server_and_rejoins_its_current_groups, .unless = fixture->kill == NULL)
{
    start_ends(3, "g");
    host_join(&ends[0], "left");
    host_join(&ends[1], "left");
    host_join(&ends[1], "later");
    send_until_received(1, 0, "left");
    fixture->kill(0);
    RUN_UNTIL(!ends[0].is_up, fixture->down_ms);
    host_join(&ends[0], "later");
    host_leave(&ends[0], "left");
    restart_and_await_links();
    ck_assert_int_eq(ends[0].ups, 2);
    send_until_received(0, 1, "g");
    send_until_received(2, 0, "g");
    send_until_received(1, 0, "later");
    int left = send_next(1, "left");
    send_until_received(1, 0, "g");
    ck_assert(!has_received(0, 1, left));
}

// A message that send() has accepted for the lost connection is not sent on the next connection.
TEST(messages_queued_for_a_lost_connection_are_discarded, .unless = fixture->freeze == NULL)
{
    start_ends(3, "g");
    fixture->freeze(0);
    int first = send_next(0, "g");
    for (int i = 1; i < STALE; i++) {
        send_next(0, "g");
    }
    hosts_turn(0);
    fixture->kill(0);
    RUN_UNTIL(!ends[0].is_up, fixture->down_ms);
    restart_and_await_links();
    send_until_received(0, 1, "g");
    send_until_received(0, 2, "g");
    for (int i = 0; i < STALE; i++) {
        ck_assert(!has_received(1, 0, first + i) && !has_received(2, 0, first + i));
    }
}

TEST(frozen_server_takes_the_link_down_until_it_continues, .unless = fixture->freeze == NULL)
{
    struct host *end = prepare_end();
    end->config.keepalive_ns = 1000000000;
    host_open(end);
    host_join(end, "g");
    start_ends(1, "g");
    RUN_UNTIL(end->is_up, fixture->up_ms);
    fixture->freeze(0);
    RUN_UNTIL(!end->is_up, fixture->frozen_ms);
    check_reason(end);
    ck_assert_int_eq(try_send_next(0, "g", MESSAGE_BYTES), -ENOTCONN);
    fixture->thaw(0);
    RUN_UNTIL(end->is_up && ends[1].is_up, fixture->return_ms);
    send_until_received(0, 1, "g");
}

// --- A one-way server, which accepts an endpoint's packets but delivers none to it ---------------

TEST(one_way_link_does_not_come_up, .unless = fixture->deafen == NULL)
{
    host_open(prepare_end());
    fixture->deafen(0);
    host_join(&ends[0], "g");
    start_ends(1, "g");
    RUN_UNTIL(ends[0].downs == 1, fixture->deaf_ms);
    check_reason(&ends[0]);
    ck_assert_int_eq(ends[0].ups, 0);
    fixture->undeafen(0);
    RUN_UNTIL(ends[0].is_up, fixture->deaf_ms);
    send_until_received(0, 1, "g");
    send_until_received(1, 0, "g");
}

// Sends until a message reaches endpoint 2 but not `at`, which shows that deafen() has taken
// effect.
static void await_one_way(int at, int from)
{
    for (int number = 0; number == 0 || has_received(at, from, number);) {
        number = send_next(from, "g");
        RUN_UNTIL(has_received(2, from, number), fixture->delivery_ms);
        hosts_run_for(50);
    }
}

TEST(link_that_becomes_one_way_goes_down, .unless = fixture->deafen == NULL)
{
    start_ends(3, "g");
    fixture->deafen(1);
    await_one_way(1, 0);
    int64_t asked_ns = now_ns();
    int number = send_next(1, "g");
    RUN_UNTIL(all_received(1, number), fixture->delivery_ms);
    host_prove(&ends[1]);
    RUN_UNTIL(!ends[1].is_up, fixture->deaf_ms);
    ck_assert_int_lt(ends[1].proved_ns, asked_ns); // J3
    check_reason(&ends[1]);
    ck_assert_int_eq(try_send_next(1, "g", MESSAGE_BYTES), -ENOTCONN);
    fixture->undeafen(1);
    RUN_UNTIL(ends[1].is_up, fixture->deaf_ms);
    ck_assert_int_eq(ends[1].downs, 1);
    send_until_received(0, 1, "g");
    ck_assert_int_eq(ends[0].downs + ends[2].downs, 0);
}
