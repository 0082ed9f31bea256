// SPDX-License-Identifier: MIT
// The conformance tests for delivery: a message reaches all members of its group, and nobody else.
// endpoints.h explains the endpoints and their numbered messages. `fixture` describes the transport
// under test (conformance.h).
#include "endpoints.h"
#include "harness/test.h"

#include <errno.h>
#include <string.h>

enum { EXCHANGED = 200 };

static size_t packet_max(int end, const char *group)
{
    const struct actor_transport_ops *ops = fixture->ops;
    return ops->packet_max != NULL ? ops->packet_max(ends[end].transport, group) : 4096;
}

// Sends until one message has reached all other endpoints. As many messages as the fixture's
// `misses` may fail to do so, but the next one must not.
static void send_to_all(int from)
{
    for (int misses = fixture->misses; misses > 0; misses--) {
        int number = send_next(from, "g");
        int64_t end_ns = now_ns() + patience_ns(fixture->delivery_ms);
        RUN_UNTIL(all_received(from, number) || now_ns() > end_ns, fixture->delivery_ms + SOON_MS);
        if (all_received(from, number)) {
            return;
        }
    }
    int number = send_next(from, "g");
    RUN_UNTIL(all_received(from, number), fixture->delivery_ms);
}

FIXTURE(.set_up = set_up_ends, .tear_down = tear_down_ends, .timeout_s = CONFORMANCE_TIMEOUT_S);

TEST(delivers_to_all_others)
{
    start_ends(CONFORMANCE_ENDS_MAX, "g");
    for (int from = 0; from < CONFORMANCE_ENDS_MAX; from++) {
        send_to_all(from);
        ck_assert_str_eq(ends[(from + 1) % CONFORMANCE_ENDS_MAX].group, "g");
    }
}

TEST(sender_does_not_receive_its_own_messages, .unless = fixture->ops->echoes)
{
    start_ends(2, "g");
    for (int i = 0; i < 5; i++) {
        int number = send_next(0, "g");
        RUN_UNTIL(has_received(1, 0, number), fixture->delivery_ms);
    }
    send_until_received(1, 0, "g"); // any echo would have arrived before this message
    ck_assert_int_eq(received_count(0, 0), 0);
}

// Whether each of three endpoints has received `count` messages from each other one.
static bool have_all_received(int count)
{
    for (int at = 0; at < 3; at++) {
        if (received_count(at, (at + 1) % 3) < count || received_count(at, (at + 2) % 3) < count) {
            return false;
        }
    }
    return true;
}

// Three endpoints send at the same time. Each receives from two, which thus share its window.
static void exchange(void)
{
    const int share = fixture->window / 2;
    start_ends(3, "g");
    for (int sent = 1; sent <= EXCHANGED; sent++) {
        for (int from = 0; from < 3; from++) {
            send_next(from, "g");
        }
        RUN_UNTIL(have_all_received(sent + 1 - share), fixture->delivery_ms);
    }
    RUN_UNTIL(have_all_received(EXCHANGED), fixture->delivery_ms);
}

TEST(messages_of_one_sender_arrive_in_order, .unless = fixture->reorders)
{
    exchange();
    for (int pair = 0; pair < 9; pair++) {
        ck_assert_int_eq(reordered_count(pair / 3, pair % 3), 0);
    }
}

TEST(no_message_arrives_twice, .unless = fixture->repeats)
{
    exchange();
    for (int pair = 0; pair < 9; pair++) {
        ck_assert_int_eq(duplicate_count(pair / 3, pair % 3), 0);
    }
}

TEST(messages_with_equal_payloads_all_arrive, .unless = fixture->merges_equal)
{
    start_ends(3, "g");
    for (int at = 0; at < 3; at++) {
        ends[at].in_message = NULL; // these messages have no numbers to check
    }
    host_say(&ends[0], "g", "equal");
    host_say(&ends[1], "g", "equal");
    RUN_UNTIL(ends[2].messages >= 2, fixture->delivery_ms);
    host_say(&ends[0], "g", "equal");
    RUN_UNTIL(ends[2].messages >= 3, fixture->delivery_ms);
}

// --- Groups and names --------------------------------------------------------------------------

TEST(message_reaches_only_its_own_group)
{
    start_ends(3, "one");
    host_join(&ends[0], "two");
    host_join(&ends[1], "two");
    send_until_received(0, 1, "two");
    int two = send_next(0, "two");
    int one = send_next(0, "one");
    RUN_UNTIL(has_received(1, 0, two) && has_received(1, 0, one) && has_received(2, 0, one),
              fixture->delivery_ms);
    send_until_received(0, 2, "one");
    ck_assert(!has_received(2, 0, two));
    // Endpoint 2 has not joined this group, so it cannot send to it either.
    ck_assert_int_lt(try_send_next(2, "two", MESSAGE_BYTES), 0);
}

TEST(message_reaches_only_its_own_prefix)
{
    for (int i = 0; i < 4; i++) {
        struct host *end = prepare_end();
        end->config.prefix = i % 2 == 0 ? "actor" : "actor2";
        host_open(end);
        host_join(end, "g");
    }
    for (int i = 0; i < 4; i++) {
        RUN_UNTIL(ends[i].is_up, fixture->up_ms);
    }
    int of_even = send_next(0, "g"), of_odd = send_next(1, "g");
    RUN_UNTIL(has_received(2, 0, of_even) && has_received(3, 1, of_odd), fixture->delivery_ms);
    send_until_received(2, 0, "g");
    send_until_received(3, 1, "g");
    ck_assert_int_eq(received_count(0, 1) + received_count(1, 0), 0);
    ck_assert_int_eq(received_count(2, 1) + received_count(3, 0), 0);
}

// A group name of the maximum length, 64 bytes.
static const char longest[] = "\xc3\xa4\xc3\xb6\xc3\xbc\xc3\x9f\xc3\xa4\xc3\xb6\xc3\xbc\xc3\x9f"
                              "\xc3\xa4\xc3\xb6\xc3\xbc\xc3\x9f\xc3\xa4\xc3\xb6\xc3\xbc\xc3\x9f"
                              "\xc3\xa4\xc3\xb6\xc3\xbc\xc3\x9f\xc3\xa4\xc3\xb6\xc3\xbc\xc3\x9f"
                              "\xc3\xa4\xc3\xb6\xc3\xbc\xc3\x9f\xc3\xa4\xc3\xb6\xc3\xbc\xc3\x9f";

// Legal group names: 1 to 64 bytes of UTF-8, without control characters and without any of "/+#".
static const char *const names[] = {
    ".",
    "..",
    "a.b",
    "-",
    " ",
    "two words",
    "%",
    "%s%n",
    "a%2Fb",
    "$x",
    "a\\b",
    "'\"`;&",
    "*?[]",
    "@",
    "=,",
    "g:h",
    "...",
    "~",
    "\xf0\x9f\x90\xa7",
    longest,
};

TEST(every_legal_group_name_works)
{
    for (int i = 0; i < 2; i++) {
        host_open(prepare_end());
        for (size_t name = 0; name < sizeof names / sizeof *names; name++) {
            host_join(&ends[i], names[name]);
        }
    }
    RUN_UNTIL(ends[0].is_up && ends[1].is_up, fixture->up_ms);
    for (size_t name = 0; name < sizeof names / sizeof *names; name++) {
        int number = send_next(0, names[name]);
        RUN_UNTIL(has_received(1, 0, number), fixture->delivery_ms);
    }
}

TEST(nodes_with_the_same_name_do_not_disconnect_each_other)
{
    for (int i = 0; i < 3; i++) {
        struct host *end = prepare_end();
        end->config.name = "same";
        host_open(end);
        host_join(end, "g");
    }
    for (int i = 0; i < 3; i++) {
        RUN_UNTIL(ends[i].is_up, fixture->up_ms);
    }
    for (int i = 0; i < 15; i++) {
        int number = send_next(i % 3, "g");
        RUN_UNTIL(all_received(i % 3, number), fixture->delivery_ms);
    }
    ck_assert_int_eq(ends[0].downs + ends[1].downs + ends[2].downs, 0);
}

TEST(join_and_leave_take_effect_while_the_link_is_up)
{
    start_ends(3, "g");
    for (int round = 0; round < 3; round++) {
        host_join(&ends[1], "other");
        host_join(&ends[2], "other");
        send_until_received(1, 2, "other");
        send_until_received(2, 1, "other");
        host_leave(&ends[1], "other");
        ck_assert_int_lt(try_send_next(1, "other", MESSAGE_BYTES), 0);
        int number = send_next(2, "other");
        send_until_received(2, 0, "g");
        send_until_received(0, 1, "g");
        ck_assert(!has_received(1, 2, number));
        host_leave(&ends[2], "other");
    }
    ck_assert_int_eq(ends[0].downs + ends[1].downs + ends[2].downs, 0);
}

static void leave_inside_message(struct host *end, const char *group, const void *bytes, size_t len)
{
    (void)bytes;
    (void)len;
    host_leave(end, group);
    ck_assert_str_eq(group, "g"); // the name stays valid until the callback returns
}

TEST(leave_inside_message_callback_ends_the_groups_messages)
{
    start_ends(2, "g");
    host_join(&ends[1], "other");
    ends[1].in_message = leave_inside_message;
    for (int i = 0; i < fixture->window; i++) {
        send_next(0, "g");
    }
    RUN_UNTIL(ends[1].messages == 1, fixture->delivery_ms);
    host_join(&ends[0], "other");
    ends[1].in_message = NULL;
    int64_t again_ns = 0;
    while (ends[1].messages == 1) { // until a message arrives in the other group
        if (now_ns() > again_ns) {
            again_ns = now_ns() + 50000000;
            send_next(0, "other");
        }
        hosts_turn(10);
    }
    ck_assert_str_eq(ends[1].group, "other");
}

// --- Sizes -------------------------------------------------------------------------------------

TEST(packets_of_any_length_up_to_the_limit_arrive)
{
    start_ends(2, "g");
    size_t max_len = packet_max(0, "g");
    for (size_t len = 10; len < max_len; len += 1 + len / 2) {
        int number = try_send_next(0, "g", len);
        ck_assert_int_gt(number, 0);
        RUN_UNTIL(has_received(1, 0, number), fixture->delivery_ms);
    }
    int number = try_send_next(0, "g", max_len);
    ck_assert_int_gt(number, 0);
    RUN_UNTIL(has_received(1, 0, number), fixture->delivery_ms);
    ck_assert_uint_eq(ends[1].length, max_len);
}

TEST(packet_over_the_limit_is_refused)
{
    start_ends(2, "g");
    size_t max_len = packet_max(0, "g");
    ck_assert_int_eq(try_send_next(0, "g", max_len + 1), -EMSGSIZE);
    ck_assert_int_eq(try_send_next(0, "g", 1 << 16), -EMSGSIZE);
    ck_assert_int_eq(try_send_next(0, "g", 1 << 20), -EMSGSIZE);
    int number = send_next(0, "g");
    RUN_UNTIL(has_received(1, 0, number), fixture->delivery_ms);
    ck_assert_int_eq(received_count(1, 0), 1);
    ck_assert_int_eq(ends[0].downs, 0);
}

// --- Acknowledgements (J3) ---------------------------------------------------------------------

TEST(messages_and_prove_requests_are_acknowledged_in_order, .unless = !fixture->ops->proves)
{
    start_ends(2, "g");
    for (int i = 0; i < 10; i++) {
        int64_t asked_ns = now_ns();
        if (i % 2 == 0) {
            host_prove(&ends[0]);
        } else {
            send_next(0, "g");
        }
        RUN_UNTIL(ends[0].proved_ns >= asked_ns, fixture->delivery_ms);
    }
    ck_assert(!ends[0].unordered);
    RUN_UNTIL(received_count(1, 0) == 5, fixture->delivery_ms);
    ck_assert_int_eq(ends[1].messages, 5); // other nodes do not see prove()
}

TEST(nothing_is_acknowledged_while_the_server_is_frozen,
     .unless = !fixture->ops->proves || fixture->freeze == NULL)
{
    start_ends(1, "g");
    fixture->freeze(0);
    int64_t frozen_ns = now_ns();
    send_next(0, "g");
    host_prove(&ends[0]);
    hosts_run_for(300);
    ck_assert_int_lt(ends[0].proved_ns, frozen_ns);
    fixture->thaw(0);
    RUN_UNTIL(ends[0].proved_ns >= frozen_ns, fixture->delivery_ms);
    ck_assert(!ends[0].unordered);
}
