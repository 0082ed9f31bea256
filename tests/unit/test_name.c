// SPDX-License-Identifier: MIT
// Tests node names: which are valid, how they sort, and how they are hashed. All nodes must agree
// on the order, which breaks ties between beacons (P1), and on the hash, which decides the next
// node to enter the ring (E1). The rules are in doc/protocol/beacons.md.
#include <string.h>

#include "core/base/name.h"
#include "harness/test.h"

#define COUNT(array) (sizeof(array) / sizeof *(array))

CASE("name");

// These include characters at the limits of each UTF-8 length, and on both sides of the surrogates.
static const char *const valid_names[] = {
    " ",
    "~",
    "gw-03.example",
    "\"\\'",
    "\xc2\xa0",
    "\xdf\xbf",
    "\xe0\xa0\x80",
    "\xed\x9f\xbf",
    "\xee\x80\x80",
    "\xef\xbf\xbd",
    "\xf0\x90\x80\x80",
    "\xf4\x8f\xbf\xbd",
    "a\xc3\xa4\xe2\x82\xac\xf0\x9f\x98\x80z",
};

TEST(printable_utf8_is_a_valid_name, .loops = COUNT(valid_names))
{
    ck_assert(name_is_valid(name_of(valid_names[_i])));
}

static const struct {
    const char *text;
    bool utf8; // the text is valid UTF-8, although it is not a valid name
} invalid_names[] = {
    {"", true},
    {"a/b", true},
    {"+", true},
    {"a#", true},
    {"\x01", true},
    {"a\nb", true},
    {"\x1f", true},
    {"\x7f", true},
    {"\xc2\x80", true},
    {"\xc2\x9f", true},
    {"\x80", false},
    {"\xbf", false},
    {"\xc0\x80", false},
    {"\xc1\xbf", false},
    {"\xc3", false},
    {"\xc3(", false},
    {"\xc3\xc3", false},
    {"\xe0\x9f\xbf", false},
    {"\xed\xa0\x80", false},
    {"\xed\xbf\xbf", false},
    {"\xe2\x82", false},
    {"\xe2\x28\xa1", false},
    {"\xe2\x82\x28", false},
    {"\xf0\x8f\xbf\xbf", false},
    {"\xf0\x9f\x98", false},
    {"\xf0\x9f\x98z", false},
    {"\xf4\x90\x80\x80", false},
    {"\xf5\x80\x80\x80", false},
    {"\xff", false},
    {"a\xc3\xa4\xa4", false},
};

TEST(empty_text_forbidden_characters_and_invalid_utf8_are_refused, .loops = COUNT(invalid_names))
{
    struct name name = name_of(invalid_names[_i].text);
    ck_assert(!name_is_valid(name));
    ck_assert_int_eq(utf8_is_valid(name.text, name.len), invalid_names[_i].utf8);
}

TEST(a_name_has_1_to_64_bytes)
{
    char text[NAME_MAX_BYTES + 1];
    memset(text, 'x', sizeof text);
    ck_assert(!name_is_valid(NAME_NONE));
    ck_assert(name_is_valid((struct name){text, 1}));
    ck_assert(name_is_valid((struct name){text, NAME_MAX_BYTES}));
    ck_assert(!name_is_valid((struct name){text, NAME_MAX_BYTES + 1}));
}

TEST(nul_is_valid_utf8_but_is_refused_in_a_name)
{
    ck_assert(!name_is_valid((struct name){"a\0b", 3}));
    ck_assert(utf8_is_valid("a\0b", 3));
}

// A length of 2 cuts the two-byte character in half, although its second byte follows in memory.
TEST(validation_reads_only_the_given_length)
{
    ck_assert(name_is_valid((struct name){"a\xc3\xa4", 3}));
    ck_assert(!name_is_valid((struct name){"a\xc3\xa4", 2}));
    ck_assert(name_is_valid((struct name){"a/", 1}));
}

static int sign(int number)
{
    return (number > 0) - (number < 0);
}

// These are in ascending order: bytes compare as unsigned, and a prefix sorts first.
static const char *const ordered[] = {"", "A", "a", "a\x01", "a-10", "a-9", "b", "\xc3\xa4"};

TEST(p1_names_sort_bytewise, .loops = COUNT(ordered))
{
    for (int i = 0; i < (int)COUNT(ordered); i++) {
        // NOLINTNEXTLINE(clang-analyzer-core.CallAndMessage): _i is always within bounds
        struct name a = name_of(ordered[_i]), b = name_of(ordered[i]);
        ck_assert_int_eq(sign(name_compare(a, b)), sign(_i - i));
        ck_assert_int_eq(name_equal(a, b), _i == i);
    }
}

TEST(comparison_reads_only_the_given_length)
{
    char text[] = "gw-01";
    ck_assert(name_equal((struct name){text, 4}, (struct name){"gw-02", 4}));
    ck_assert_int_eq(name_compare((struct name){text, 4}, (struct name){"gw-02", 4}), 0);
}

TEST(name_none_equals_only_the_empty_name)
{
    ck_assert(name_is_none(NAME_NONE));
    ck_assert(name_is_none(name_of("")));
    ck_assert(!name_is_none(name_of("a")));
    ck_assert(name_equal(NAME_NONE, name_of("")));
    ck_assert(!name_equal(NAME_NONE, name_of("a")));
    ck_assert_int_lt(name_compare(NAME_NONE, name_of("a")), 0);
}

// These hashes were computed independently, from the definitions of FNV-1a and MurmurHash3's
// finalizer. A node with another hash would disagree with its group about which node enters the
// ring.
static const struct {
    const char *text;
    uint64_t hash;
} hashes[] = {
    {"", UINT64_C(0xefd01f60ba992926)},         {"a", UINT64_C(0x82a2a958a9bece5b)},
    {"gw-01", UINT64_C(0xb1fea24519a03de3)},    {"gw-02", UINT64_C(0x11b1d655682b7098)},
    {"\xc3\xa4", UINT64_C(0xd496e8b7a31c2b2e)},
};

TEST(e1_name_hash_matches_the_reference_values, .loops = COUNT(hashes))
{
    ck_assert_uint_eq(name_hash(name_of(hashes[_i].text)), hashes[_i].hash);
}
