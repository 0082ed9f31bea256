// SPDX-License-Identifier: MIT
// Tests the hello, in which a node of a strict group broadcasts its id and addresses: its text
// form, the table of neighbours that collects the hellos, and the record of a peer's name and
// hello.
#include "harness/test.h"
#include "strict/cluster/discovery.h"
#include "strict/cluster/peer_record.h"
#include "strict/replica/raft_codec.h"

#include <inttypes.h>
#include <string.h>

// A hello that uses every field.
static const struct hello full = {
    .id = UINT64_MAX,
    .cluster = 0xc0ffee,
    .expect = RAFT_VOTERS_MAX,
    .version = UINT32_MAX,
    .may_vote = true,
    .wants_to_join = true,
    .wants_reply = true,
    .endpoints = {"tcp:192.0.2.1:4711", "tcp:[2001:db8::1]:4711", "unix:/run/actord/strict",
                  "host:1"},
};

static bool is_same(const struct hello *a, const struct hello *b)
{
    return a->id == b->id && a->cluster == b->cluster && a->expect == b->expect &&
           a->version == b->version && a->may_vote == b->may_vote &&
           a->wants_to_join == b->wants_to_join && a->wants_reply == b->wants_reply &&
           memcmp(a->endpoints, b->endpoints, sizeof a->endpoints) == 0;
}

CASE("hello");

TEST(a_hello_is_read_as_it_was_written)
{
    const struct hello small = {.id = 1};
    const struct hello *const hellos[] = {&full, &small};
    for (size_t i = 0; i < 2; i++) {
        char text[HELLO_MAX];
        struct hello parsed;
        size_t len = discovery_write_hello(hellos[i], text, sizeof text);
        ck_assert(discovery_parse_hello(&parsed, text, len));
        ck_assert(is_same(&parsed, hellos[i]));
    }
}

// The flag is part of the format. Stored records may lack it.
TEST(flag_n_is_written_but_not_required)
{
    static const char stored[] = "strict 1 1 0 3 0 v-";
    char text[HELLO_MAX];
    struct hello parsed;
    ck_assert(discovery_parse_hello(&parsed, stored, sizeof stored - 1));
    discovery_write_hello(&parsed, text, sizeof text);
    ck_assert_str_eq(text, "strict 1 0000000000000001 0000000000000000 3 0 vn-");
}

// An endpoint that does not fit is left out, and never truncated.
TEST(short_buffer_drops_whole_endpoints_from_a_hello)
{
    char text[HELLO_MAX];
    size_t len = discovery_write_hello(&full, text, sizeof text);
    for (size_t size = 80; size < len; size++) {
        struct hello parsed;
        ck_assert(discovery_parse_hello(&parsed, text, discovery_write_hello(&full, text, size)));
        ck_assert_str_eq(parsed.endpoints[HELLO_ENDPOINTS_MAX - 1], "");
        for (int i = 0; i < HELLO_ENDPOINTS_MAX; i++) {
            ck_assert(parsed.endpoints[i][0] == '\0' ||
                      strcmp(parsed.endpoints[i], full.endpoints[i]) == 0);
        }
    }
}

// The fields after "strict 1" are the id, the cluster, the expected voters, the version and the
// flags.
static const char *const invalid_hellos[] = {
    "",
    "strict 1 ",
    "strict 2 1 0 0 0 -",
    "strict 1 0 0 0 0 -", // 0 is not a valid id
    "strict 1 1 0 0 0",
    "strict 1 1 0 8 0 -", // too many voters
    "strict 1 1 0 0 4294967296 -",
    "strict 1 -1 0 0 0 -",
    "strict 1  0 0 0 -",
    "strict 1 0x1 0 0 0 -",
    "strict 1 1 0 a 0 -",
};

TEST(malformed_hello_is_refused, .loops = sizeof invalid_hellos / sizeof invalid_hellos[0])
{
    struct hello hello;
    ck_assert(!discovery_parse_hello(&hello, invalid_hellos[_i], strlen(invalid_hellos[_i])));
}

TEST(oversized_hello_is_refused)
{
    char text[HELLO_MAX + 1];
    struct hello hello;
    memset(text, 'v', sizeof text);
    // NOLINTNEXTLINE(bugprone-not-null-terminated-result): more follows
    memcpy(text, "strict 1 1 0 0 0 ", 17);
    ck_assert(discovery_parse_hello(&hello, text, HELLO_MAX));
    ck_assert(!discovery_parse_hello(&hello, text, HELLO_MAX + 1));
}

// Neighbour 1 has been silent longest, but stays because it is connected.
TEST(full_table_evicts_the_longest_silent_unconnected_neighbour)
{
    struct neighbours all = {0};
    for (uint64_t id = 1; id <= NEIGHBOURS_MAX; id++) {
        struct hello hello = {.id = id};
        discovery_record_hello(&all, "a", &hello, (int64_t)id)->is_up = id == 1;
    }
    struct neighbour *late = discovery_record_hello(&all, "b", &full, NEIGHBOURS_MAX + 1);
    ck_assert_uint_eq(all.count, NEIGHBOURS_MAX);
    ck_assert_ptr_eq(discovery_find(&all, full.id), late);
    ck_assert_ptr_eq(discovery_find_by_name(&all, "b"), late);
    ck_assert(!late->is_up);
    ck_assert_ptr_nonnull(discovery_find(&all, 1));
    ck_assert_ptr_null(discovery_find(&all, 2));
    ck_assert_ptr_nonnull(discovery_find(&all, 3));
    discovery_free(&all);
}

TEST(a_record_is_read_only_if_it_is_whole)
{
    char bytes[PEER_RECORD_MAX];
    struct peer_record record;
    size_t whole = peer_record_write(bytes, "node one", &full);
    for (size_t len = 0; len <= whole; len++) {
        const char *at = bytes;
        size_t left = len;
        ck_assert(peer_record_read(&record, &at, &left) == (len == whole));
        ck_assert_uint_eq(left, len == whole ? 0 : len);
    }
    ck_assert_str_eq(record.name, "node one");
    ck_assert(is_same(&record.hello, &full));
}

CASE("Raft messages");

// Release 0.14.0 ignores a message without the flag.
TEST(flag_8_is_written_but_not_required)
{
    struct raft_message message = {.type = RAFT_APPEND};
    struct raft_entry *entries = NULL;
    uint32_t capacity = 0;
    struct buffer encoded = {0};
    uint8_t bytes[100];
    ck_assert(raft_codec_encode(&encoded, NULL, &message));
    size_t len = buffer_len(&encoded);
    ck_assert_uint_le(len, sizeof bytes);
    memcpy(bytes, buffer_front(&encoded), len);
    buffer_free(&encoded);

    ck_assert_uint_eq(bytes[1], 8);
    ck_assert(raft_codec_decode(&message, &entries, &capacity, bytes, len));
    bytes[1] = 0;
    ck_assert(raft_codec_decode(&message, &entries, &capacity, bytes, len));
}
