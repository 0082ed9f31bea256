// SPDX-License-Identifier: MIT
// Tests the table of known nodes, without an engine: lookup by name, the order by hash in which
// nodes enter the ring (E1), and the queue by age that decides which node is forgotten next (H4).
// The rules are in doc/protocol/beacons.md.
//
// Each test starts with an empty table. A queue is written as a string of one-letter names, with
// the least recently seen node first.

#include "core/base/nodes.h"
#include "harness/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define COUNT(array) ((int)(sizeof(array) / sizeof *(array)))

enum { CAPACITY = 512 };

static struct nodes nodes;
static void *memory;

static void set_up(void)
{
    memory = malloc(nodes_bytes(CAPACITY));
    nodes_init(&nodes, memory, CAPACITY, CAPACITY);
}

static void tear_down(void)
{
    free(memory);
}

static node_id add(const char *text)
{
    return nodes_add(&nodes, name_of(text), 0);
}

static node_id find(const char *text)
{
    return nodes_find(&nodes, name_of(text));
}

static void add_letters(const char *letters)
{
    for (; *letters != '\0'; letters++) {
        add((char[]){*letters, '\0'});
    }
}

static void remove_letter(char letter)
{
    nodes_remove(&nodes, find((char[]){letter, '\0'}));
}

static void mark_seen(char letter)
{
    nodes_touch(&nodes, find((char[]){letter, '\0'}), 1);
}

// Asserts that the queue by age has exactly these nodes, by following its links in both directions.
static void expect_queue(const char *letters)
{
    size_t count = strlen(letters);
    node_id id = nodes.oldest;
    for (size_t i = 0; i < count; i++, id = nodes_get(&nodes, id)->newer) {
        ck_assert_int_eq(nodes_name(&nodes, id).text[0], letters[i]);
    }
    ck_assert_uint_eq(id, NODE_ABSENT);
    id = nodes.newest;
    for (size_t i = count; i-- > 0; id = nodes_get(&nodes, id)->older) {
        ck_assert_int_eq(nodes_name(&nodes, id).text[0], letters[i]);
    }
    ck_assert_uint_eq(id, NODE_ABSENT);
    ck_assert_uint_eq(nodes.count, count);
}

// Returns a distinct name for each number. The text is valid until the next call.
static const char *numbered_name(int number)
{
    static char text[16];
    snprintf(text, sizeof text, "node-%d", number);
    return text;
}

static void fill_table(void)
{
    for (int i = 0; i < CAPACITY; i++) {
        add(numbered_name(i));
    }
}

// --- Names and ids -----------------------------------------------------------------------------

FIXTURE(.set_up = set_up, .tear_down = tear_down);
CASE("Names and ids");

TEST(empty_table_finds_no_node)
{
    ck_assert_uint_eq(find("a"), NODE_UNKNOWN);
    expect_queue("");
}

// The engine adds its own node first, and relies on that node's id being 0.
TEST(ids_are_assigned_from_0)
{
    ck_assert_uint_eq(add("m"), 0);
    ck_assert_uint_eq(add("a"), 1);
}

TEST(lookup_matches_only_the_whole_name)
{
    node_id id = add("host.example");
    ck_assert_uint_eq(find("host.example"), id);
    ck_assert_uint_eq(find("host.exampl"), NODE_UNKNOWN);
    ck_assert_uint_eq(find("host.example2"), NODE_UNKNOWN);
}

TEST(table_stores_a_copy_of_the_name)
{
    char text[] = "abc";
    node_id id = nodes_add(&nodes, (struct name){text, 2}, 0);
    memset(text, 'x', 3);
    ck_assert(name_equal(nodes_name(&nodes, id), name_of("ab")));
    ck_assert_str_eq(nodes_name(&nodes, id).text, "ab");
}

TEST(the_longest_name_ends_in_nul)
{
    char text[NAME_MAX_BYTES + 1];
    memset(text, 'a', NAME_MAX_BYTES);
    text[NAME_MAX_BYTES] = '\0';
    node_id id = add(text);
    ck_assert_str_eq(nodes_name(&nodes, id).text, text);
    ck_assert_uint_eq(find(text), id);
}

TEST(full_table_finds_every_node_by_name)
{
    node_id ids[CAPACITY];
    for (int i = 0; i < CAPACITY; i++) {
        ids[i] = add(numbered_name(i));
    }
    for (int i = 0; i < CAPACITY; i++) {
        ck_assert_uint_eq(find(numbered_name(i)), ids[i]);
    }
    ck_assert_uint_eq(find(numbered_name(CAPACITY)), NODE_UNKNOWN);
}

TEST(new_node_has_only_the_time_at_which_it_was_seen)
{
    const struct node *node = nodes_get(&nodes, nodes_add(&nodes, name_of("a"), 77));
    ck_assert_int_eq(node->seen_ns, 77);
    ck_assert_int_eq(node->hist_ns, INT64_MIN); // never
    ck_assert_int_eq(node->ready, READY_UNKNOWN);
    ck_assert(!node->is_actord && !node->heard && node->missed == 0);
}

// --- E1: the order of (hash, name) -------------------------------------------------------------

CASE("E1: the order of (hash, name)");

static void expect_sorted_by_hash(void)
{
    for (uint32_t rank = 0; rank < nodes.count; rank++) {
        node_id id = nodes.order[rank];
        ck_assert_uint_eq(nodes_sorted_position(&nodes, id), rank);
        ck_assert_uint_eq(nodes_get(&nodes, id)->hash, name_hash(nodes_name(&nodes, id)));
        if (rank > 0) {
            node_id before = nodes.order[rank - 1];
            ck_assert_uint_lt(nodes_get(&nodes, before)->hash, nodes_get(&nodes, id)->hash);
        }
    }
}

TEST(e1_nodes_are_sorted_by_hash)
{
    fill_table();
    ck_assert_uint_eq(nodes.count, CAPACITY);
    expect_sorted_by_hash();
}

TEST(e1_nodes_stay_sorted_when_some_are_forgotten)
{
    fill_table();
    for (int i = 0; i < CAPACITY; i += 3) {
        nodes_remove(&nodes, find(numbered_name(i)));
    }
    ck_assert_uint_eq(nodes.count, CAPACITY - (CAPACITY + 2) / 3);
    expect_sorted_by_hash();
    for (int i = 0; i < CAPACITY; i++) {
        ck_assert((find(numbered_name(i)) == NODE_UNKNOWN) == (i % 3 == 0));
    }
}

TEST(e1_name_breaks_a_tie_between_equal_hashes)
{
    // No two names with the same hash are known, so the test sets the hashes and the order itself.
    add_letters("bd");
    node_id b = find("b"), d = find("d");
    nodes_get(&nodes, b)->hash = nodes_get(&nodes, d)->hash = 1;
    nodes.order[0] = b;
    nodes.order[1] = d;
    ck_assert_uint_eq(nodes_sorted_position(&nodes, b), 0);
    ck_assert_uint_eq(nodes_sorted_position(&nodes, d), 1);
}

// --- H4: which node is forgotten next ----------------------------------------------------------

CASE("H4: who is the next to be forgotten");

TEST(h4_new_nodes_are_queued_in_the_order_of_addition)
{
    add_letters("abc");
    expect_queue("abc");
}

static const struct {
    char seen;
    const char *queue;
} seen[] = {{'a', "bcda"}, {'b', "acdb"}, {'c', "abdc"}, {'d', "abcd"}};

TEST(h4_seen_node_moves_to_the_end_of_the_queue, .loops = COUNT(seen))
{
    add_letters("abcd");
    mark_seen(seen[_i].seen);
    expect_queue(seen[_i].queue);
}

TEST(h4_seeing_a_node_updates_only_its_own_time)
{
    add_letters("ab");
    nodes_touch(&nodes, find("a"), 5);
    ck_assert_int_eq(nodes_get(&nodes, find("a"))->seen_ns, 5);
    nodes_touch(&nodes, find("a"), 7); // a is already the most recently seen node
    ck_assert_int_eq(nodes_get(&nodes, find("a"))->seen_ns, 7);
    ck_assert_int_eq(nodes_get(&nodes, find("b"))->seen_ns, 0);
}

static const struct {
    char removed;
    const char *queue;
} removed[] = {{'a', "bcd"}, {'b', "acd"}, {'d', "abc"}};

TEST(h4_queue_stays_intact_after_a_removal, .loops = COUNT(removed))
{
    add_letters("abcd");
    remove_letter(removed[_i].removed);
    expect_queue(removed[_i].queue);
    ck_assert_uint_eq(find((char[]){removed[_i].removed, '\0'}), NODE_UNKNOWN);
    add_letters("e");
    mark_seen(removed[_i].queue[0]);
    char queue[8];
    snprintf(queue, sizeof queue, "%se%c", removed[_i].queue + 1, removed[_i].queue[0]);
    expect_queue(queue);
}

TEST(h4_table_is_usable_after_its_only_node_is_removed)
{
    add_letters("a");
    remove_letter('a');
    expect_queue("");
    add_letters("bc");
    expect_queue("bc");
}

TEST(h4_entries_of_removed_nodes_are_reused)
{
    fill_table();
    for (int i = 0; i < 5 * CAPACITY; i++) {
        nodes_remove(&nodes, nodes.oldest);
        if (i % 2 == 0) {
            nodes_remove(&nodes, nodes.oldest);
            add(numbered_name(10000 + i));
        }
        add(numbered_name(CAPACITY + i));
        ck_assert_uint_eq(nodes.count, CAPACITY);
    }
    ck_assert_uint_eq(nodes.used, CAPACITY);
    expect_sorted_by_hash();
}

TEST(h4_reused_entry_keeps_nothing_of_the_removed_node)
{
    node_id id = add("a");
    *nodes_get(&nodes, id) = (struct node){
        .hash = nodes_get(&nodes, id)->hash,
        .hist_ns = 5,
        .known_slot = 6,
        .sent_slot = 7,
        .older = NODE_ABSENT,
        .newer = NODE_ABSENT,
        .ready = READY_YES,
        .missed = 2,
        .is_actord = true,
        .heard = true,
        .len = 1,
        .text = "a",
    };
    remove_letter('a');
    ck_assert_uint_eq(add("b"), id);
    const struct node *node = nodes_get(&nodes, id);
    ck_assert_int_eq(node->hist_ns, INT64_MIN);
    ck_assert_uint_eq(node->known_slot + node->sent_slot, 0);
    ck_assert(node->ready == READY_UNKNOWN && node->missed == 0 && !node->is_actord &&
              !node->heard);
    ck_assert_str_eq(node->text, "b");
}
