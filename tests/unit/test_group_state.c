// SPDX-License-Identifier: MIT
// Tests who leads as far as a node knows, and when it may say that nobody does.
#include "daemon/agent/group_state.h"
#include "harness/test.h"

enum { CYCLE = 2000, GAP = 300, TURN = CYCLE - GAP - GAP / 20 - CYCLE / 1000 }; // ms

static struct group_state state;

static int64_t ns(int64_t ms)
{
    return ms * 1000000;
}

static void tell(enum actor_event_type type, int64_t at_ms, const char *who)
{
    group_state_event(&state, &(struct actor_event){.type = type,
                                                    .node = "m",
                                                    .mono_ns = ns(at_ms),
                                                    .until_ns = ns(at_ms + TURN),
                                                    .cycle_ns = ns(CYCLE),
                                                    .gap_ns = ns(GAP),
                                                    .leader = who,
                                                    .member = who});
}

static void set_up(void)
{
    state = (struct group_state){.vacant_ns = GROUP_STATE_NEVER};
    tell(ACTOR_EVENT_SETUP, 0, NULL);
    tell(ACTOR_EVENT_LINK_UP, 0, NULL);
}

// When it may be said that nobody leads, if nothing more is heard.
static void ck_vacant(int64_t at_ms)
{
    ck_assert_int_eq(state.vacant_ns, at_ms < 0 ? GROUP_STATE_NEVER : ns(at_ms));
}

FIXTURE(.set_up = set_up);
CASE("watch");

TEST(nobody_leads_after_two_turns_without_a_word)
{
    ck_vacant(2 * (CYCLE + GAP));
    tell(ACTOR_EVENT_PING, 1000, "b");
    ck_vacant(1000 + TURN + 2 * (CYCLE + GAP));
    tell(ACTOR_EVENT_TAG, 3000, NULL);
    ck_vacant(-1);
    tell(ACTOR_EVENT_UNTAG, 4000, NULL);
    ck_vacant(4000 + 2 * (CYCLE + GAP));
    group_state_mark_vacant(&state);
    ck_vacant(-1);
}

TEST(without_a_link_nothing_is_known)
{
    tell(ACTOR_EVENT_PING, 1000, "b");
    tell(ACTOR_EVENT_LINK_DOWN, 1100, NULL);
    ck_vacant(-1);
    tell(ACTOR_EVENT_LINK_UP, 9000, NULL);
    ck_vacant(9000 + 2 * (CYCLE + GAP));
}

TEST(a_leader_that_ends_is_named_no_longer)
{
    tell(ACTOR_EVENT_JOIN, 0, "b");
    tell(ACTOR_EVENT_TAG, 3000, NULL);
    ck_assert(group_state_must_clear_leader(&state, ns(3001)));
    ck_assert(
        !group_state_must_clear_leader(&state, ns(3000 + TURN))); // it was stopped: another leads
    tell(ACTOR_EVENT_UNTAG, 3000 + TURN, NULL);
    ck_assert(!group_state_must_clear_leader(&state, ns(3000 + TURN))); // b will
}

TEST(whoever_saw_the_leader_go_takes_its_name_back)
{
    tell(ACTOR_EVENT_JOIN, 0, "b");
    tell(ACTOR_EVENT_JOIN, 0, "c");
    tell(ACTOR_EVENT_PING, 1000, "b");
    tell(ACTOR_EVENT_LEAVE, 1100, "c");
    ck_assert(!group_state_must_clear_leader(&state, ns(1101)));
    tell(ACTOR_EVENT_JOIN, 1200, "c");
    tell(ACTOR_EVENT_LEAVE, 1300, "b");
    ck_assert(group_state_must_clear_leader(&state, ns(1301)));
    ck_assert_int_eq(state.leader_until_ns, 0);
    tell(ACTOR_EVENT_PING, 1600, "c");
    ck_assert(!group_state_must_clear_leader(&state, ns(1601)));
}

TEST(the_last_one_knows_that_it_is)
{
    ck_assert(!group_state_is_alone(&state)); // it has just come
    tell(ACTOR_EVENT_JOIN, 100, "b");
    tell(ACTOR_EVENT_TAG, 3000, NULL);
    tell(ACTOR_EVENT_UNTAG, 4000, NULL);
    ck_assert(!group_state_is_alone(&state));
    tell(ACTOR_EVENT_LEAVE, 4100, "b");
    ck_assert(group_state_is_alone(&state));
    ck_assert(group_state_must_clear_leader(&state, ns(4200)));
    tell(ACTOR_EVENT_LINK_UP, 9000, NULL);
    ck_assert(!group_state_is_alone(&state));
    group_state_mark_vacant(&state);
    ck_assert(group_state_is_alone(&state));
}

TEST(only_the_current_turn_holder_leaves_a_vacancy)
{
    tell(ACTOR_EVENT_PING, 1000, "b");
    tell(ACTOR_EVENT_LEAVE, 1100, "c");
    ck_assert(!state.has_holder_left);
    tell(ACTOR_EVENT_LEAVE, 1200, "b");
    ck_assert(state.has_holder_left);
    tell(ACTOR_EVENT_PING, 1500, "d");
    ck_assert(!state.has_holder_left);
    tell(ACTOR_EVENT_TAG, 3000, NULL);
    tell(ACTOR_EVENT_UNTAG, 4000, NULL);
    tell(ACTOR_EVENT_LEAVE, 4100, "d");
    ck_assert(!state.has_holder_left);
    tell(ACTOR_EVENT_PING, 5000, "e");
    tell(ACTOR_EVENT_LINK_DOWN, 5100, NULL);
    tell(ACTOR_EVENT_LEAVE, 5100, "e");
    ck_assert(!state.has_holder_left);
}
