// SPDX-License-Identifier: MIT
// Tests the ring, a node's own list of the latest beacon senders, without an engine: looking nodes
// up, moving a sender to the front (F1), filling a ring up from another (F3), and truncating it.
// The labels are rules of doc/protocol/beacons.md. A ring is written as one letter for each node,
// newest first.

#include "core/base/ring.h"
#include "harness/test.h"

#define COUNT(array) ((int)(sizeof(array) / sizeof *(array)))

static struct ring ring_of(const char *letters)
{
    struct ring ring = {0};
    for (; *letters != '\0'; letters++) {
        ring.ids[ring.count++] = (node_id)*letters;
    }
    return ring;
}

static const char *letters_of(const struct ring *ring)
{
    static char letters[RING_MAX + 1];
    for (uint32_t i = 0; i < ring->count; i++) {
        letters[i] = (char)ring->ids[i];
    }
    letters[ring->count] = '\0';
    return letters;
}

// --- Looking nodes up ---------------------------------------------------------------------------

CASE("ring");

TEST(position_beyond_the_end_has_no_node)
{
    struct ring ring = ring_of("abc");
    ck_assert_uint_eq(ring_at(&ring, 0), 'a');
    ck_assert_uint_eq(ring_at(&ring, 2), 'c');
    ring_truncate(&ring, 2); // c's id is still in memory
    ck_assert_uint_eq(ring_at(&ring, 2), NODE_ABSENT);
    ck_assert_uint_eq(ring_at(&ring, RING_MAX), NODE_ABSENT);
}

TEST(find_returns_the_position_of_a_node_or_minus_one)
{
    struct ring ring = ring_of("abc");
    ck_assert_int_eq(ring_find(&ring, 'a'), 0);
    ck_assert_int_eq(ring_find(&ring, 'c'), 2);
    ck_assert_int_eq(ring_find(&ring, 'd'), -1);
    ring_truncate(&ring, 2);
    ck_assert_int_eq(ring_find(&ring, 'c'), -1);
}

// --- F1: moving a sender to the front -----------------------------------------------------------

// The ring has room for five nodes.
static const struct {
    const char *ring;
    char sender;
    const char *expected;
} turns[] = {
    // A new sender pushes the others back, and a full ring drops its last node.
    {"", 'x', "x"},
    {"a", 'x', "xa"},
    {"abcd", 'x', "xabcd"},
    {"abcde", 'x', "xabcd"},
    // The last node moves to the front, and no node is dropped.
    {"a", 'a', "a"},
    {"ab", 'b', "ba"},
    {"abcde", 'e', "eabcd"},
    // If any other node sends, the last node has missed its turn and is dropped.
    {"abcde", 'd', "dabc"},
    {"abcde", 'b', "bacd"},
    {"abc", 'a', "ab"},
    {"ab", 'a', "a"},
};

TEST(f1_a_turn_moves_the_sender_to_the_front, .loops = COUNT(turns))
{
    struct ring ring = ring_of(turns[_i].ring);
    ring_move_to_front(&ring, (node_id)turns[_i].sender, 5);
    ck_assert_str_eq(letters_of(&ring), turns[_i].expected);
}

TEST(f1_a_ring_longer_than_its_size_is_cut)
{
    struct ring ring = ring_of("abcdefg");
    ring_move_to_front(&ring, 'x', 3);
    ck_assert_str_eq(letters_of(&ring), "xab");
}

TEST(f1_silent_nodes_drop_out_of_the_ring)
{
    struct ring ring = ring_of("abcde"); // c, d and e are gone
    ring_move_to_front(&ring, 'b', 5);
    ring_move_to_front(&ring, 'a', 5);
    ring_move_to_front(&ring, 'b', 5);
    ck_assert_str_eq(letters_of(&ring), "ba");
    ring_move_to_front(&ring, 'a', 5);
    ck_assert_str_eq(letters_of(&ring), "ab");
}

static struct ring longest_ring(void)
{
    struct ring ring = {.count = RING_MAX};
    for (uint32_t i = 0; i < RING_MAX; i++) {
        ring.ids[i] = i;
    }
    return ring;
}

TEST(f1_ring_of_the_maximum_size_drops_its_last_node_for_a_newcomer)
{
    struct {
        struct ring ring;
        node_id guard;
    } longest = {longest_ring(), 77};
    ring_move_to_front(&longest.ring, 1000, RING_MAX);
    ck_assert_uint_eq(longest.ring.count, RING_MAX);
    ck_assert_uint_eq(longest.ring.ids[0], 1000);
    for (uint32_t i = 1; i < RING_MAX; i++) {
        ck_assert_uint_eq(longest.ring.ids[i], i - 1);
    }
    ck_assert_uint_eq(longest.guard, 77); // nothing was written past the ring
}

TEST(f1_ring_of_the_maximum_size_drops_nobody_when_its_last_node_sends)
{
    struct ring ring = longest_ring();
    ring_move_to_front(&ring, RING_MAX - 1, RING_MAX);
    ck_assert_uint_eq(ring.count, RING_MAX);
    ck_assert_uint_eq(ring.ids[0], RING_MAX - 1);
    ck_assert_uint_eq(ring.ids[RING_MAX - 1], RING_MAX - 2);
}

// --- Filling up and truncating ------------------------------------------------------------------

static const struct {
    const char *ring, *rest;
    uint32_t size;
    const char *expected;
} fills[] = {
    {"ab", "cd", 5, "abcd"},   // the nodes keep their order
    {"ab", "bca", 5, "abc"},   // no node is added twice
    {"ab", "cdef", 4, "abcd"}, // filling stops at `size`
    {"ab", "cd", 2, "ab"},     {"", "ab", 5, "ab"}, {"ab", "", 5, "ab"},
};

TEST(f3_ring_is_filled_up_with_the_other_nodes_of_another_ring, .loops = COUNT(fills))
{
    struct ring ring = ring_of(fills[_i].ring), rest = ring_of(fills[_i].rest);
    ring_fill(&ring, &rest, fills[_i].size);
    ck_assert_str_eq(letters_of(&ring), fills[_i].expected);
}

TEST(a_ring_is_cut_from_its_end_only_when_too_long)
{
    struct ring ring = ring_of("abc");
    ring_truncate(&ring, 3);
    ck_assert_str_eq(letters_of(&ring), "abc");
    ring_truncate(&ring, 5);
    ck_assert_str_eq(letters_of(&ring), "abc");
    ring_truncate(&ring, 2);
    ck_assert_str_eq(letters_of(&ring), "ab");
}
