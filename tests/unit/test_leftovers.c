// SPDX-License-Identifier: MIT
// Tests when the tags of other nodes are deleted from a Serf agent (rule H4).

#include "harness/test.h"
#include "transports/serf/leftovers.h"

enum { PROCESS = 7 };

static struct leftovers tags;
static int64_t now_ms;

static void set_up(void)
{
    tags = (struct leftovers){0};
    now_ms = 1000;
}

static bool list_node(uint64_t incarnation, uint64_t keepalive_s)
{
    leftovers_list_node(&tags, "b", incarnation, keepalive_s, now_ms);
    return leftovers_end_list(&tags, now_ms);
}

// Sends and delivers the question that is due, and advances to the next deadline.
static void ask(void)
{
    ck_assert_ptr_null(leftovers_take_deletion(&tags, now_ms));
    ck_assert_uint_eq(leftovers_take_question(&tags, now_ms), PROCESS);
    leftovers_asked(&tags, PROCESS, now_ms);
    now_ms = leftovers_deadline_ms(&tags);
}

static void ask_in_vain(void)
{
    for (int i = 0; i < LEFTOVER_QUESTIONS; i++) {
        ask();
    }
}

FIXTURE(.set_up = set_up);
CASE("H4: tags on Serf");

static const struct {
    uint64_t keepalive_s;
    int64_t after_ms;
} timeouts[] = {{1, 6000}, {5, 6000}, {119, 120000}, {UINT64_MAX, 86400999}};

TEST(silent_node_is_deleted_after_its_keepalive, .loops = sizeof timeouts / sizeof *timeouts)
{
    list_node(PROCESS, timeouts[_i].keepalive_s);
    ask_in_vain();
    ck_assert_int_eq(now_ms, 1000 + timeouts[_i].after_ms);
    ck_assert_ptr_null(leftovers_take_deletion(&tags, now_ms - 1));
    ck_assert_str_eq(leftovers_take_deletion(&tags, now_ms)->name, "b");
    ck_assert(leftovers_end_list(&tags, now_ms));
    ck_assert_int_eq(leftovers_deadline_ms(&tags), LEFTOVERS_NEVER);
}

TEST(response_ends_the_doubt_and_restarts_the_count)
{
    list_node(PROCESS, 5);
    ask_in_vain();
    leftovers_responded(&tags, PROCESS);
    ck_assert_int_eq(leftovers_deadline_ms(&tags), LEFTOVERS_NEVER);
    leftovers_doubt(&tags, "b", now_ms);
    ask_in_vain();
}

TEST(undelivered_question_does_not_count)
{
    list_node(PROCESS, 5);
    ck_assert_uint_eq(leftovers_take_question(&tags, now_ms), PROCESS);
    ck_assert_int_eq(leftovers_deadline_ms(&tags), LEFTOVERS_NEVER);
    ck_assert_ptr_null(leftovers_take_deletion(&tags, now_ms + 3600000));
}

TEST(later_node_is_asked_only_when_doubted)
{
    leftovers_end_list(&tags, now_ms);
    ck_assert(!list_node(PROCESS, 5));
    leftovers_doubt(&tags, "c", now_ms);
    ck_assert_int_eq(leftovers_deadline_ms(&tags), LEFTOVERS_NEVER);
    leftovers_doubt(&tags, "b", now_ms);
    ask();
}

TEST(questions_of_others_count_but_do_not_shorten_the_wait)
{
    leftovers_end_list(&tags, now_ms);
    list_node(PROCESS, 5);
    for (int i = 0; i < 10; i++) {
        leftovers_asked(&tags, PROCESS, now_ms + i);
    }
    now_ms = leftovers_deadline_ms(&tags);
    ask();
    ask();
    ck_assert_int_eq(now_ms, 7000);
    ck_assert_ptr_nonnull(leftovers_take_deletion(&tags, now_ms));
}

TEST(new_process_under_the_name_keeps_its_tag)
{
    list_node(PROCESS, 5);
    ask_in_vain();
    list_node(PROCESS + 1, 5);
    ck_assert_ptr_null(leftovers_take_deletion(&tags, now_ms));
}

static void list_farewells(int count)
{
    for (int i = 0; i < count; i++) {
        leftovers_list_farewell(&tags, "b", (uint64_t)i + 1, now_ms);
    }
    leftovers_end_list(&tags, now_ms);
}

TEST(farewell_is_kept_for_a_minute)
{
    list_farewells(FAREWELLS_MAX);
    leftovers_responded(&tags, 1);
    ck_assert_uint_eq(leftovers_take_question(&tags, now_ms + FAREWELL_MS), 0);
    ck_assert_int_eq(leftovers_deadline_ms(&tags), now_ms + FAREWELL_MS);
    ck_assert(leftovers_take_deletion(&tags, now_ms + FAREWELL_MS)->is_farewell);
}

TEST(oldest_farewell_makes_room_and_a_refusal_pauses)
{
    list_farewells(FAREWELLS_MAX + 1);
    ck_assert_uint_eq(leftovers_take_deletion(&tags, now_ms)->incarnation, 1);
    list_farewells(FAREWELLS_MAX + 1);
    ck_assert_ptr_null(leftovers_take_deletion(&tags, now_ms));
}

TEST(table_is_bounded)
{
    list_farewells(2 * LEFTOVERS_MAX);
    ck_assert_int_eq(tags.count, LEFTOVERS_MAX);
}
