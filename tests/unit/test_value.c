// SPDX-License-Identifier: MIT
// Tests the comparison of values. A value is the CBOR item in a beacon that breaks ties when two
// beacons collide (rule P1 in doc/protocol/beacons.md). All nodes must pick the same winner, so the
// order must be total, and must not depend on how a value is encoded. Values are written here as
// CBOR in hexadecimal.
#include <stdlib.h>
#include <string.h>

#include "core/base/value.h"
#include "harness/test.h"

#define COUNT(array) (sizeof(array) / sizeof *(array))

enum { ENCODINGS_MAX = 8 };

struct bytes {
    size_t len;
    uint8_t at[VALUE_MAX_BYTES];
};

static struct bytes from_hex(const char *hex)
{
    struct bytes bytes = {strlen(hex) / 2, {0}};
    for (size_t i = 0; i < bytes.len; i++) {
        char digits[] = {hex[2 * i], hex[2 * i + 1], '\0'};
        bytes.at[i] = (uint8_t)strtoul(digits, NULL, 16);
    }
    return bytes;
}

static int compare_bytes(const struct bytes *a, const struct bytes *b)
{
    return value_compare((struct value){a->at, a->len}, (struct value){b->at, b->len});
}

static int sign(int number)
{
    return (number > 0) - (number < 0);
}

// The rows are in ascending order. The entries of one row are different encodings of the same
// value.
static const char *const ordered[][ENCODINGS_MAX] = {
    {"f6", ""},                                                 // null
    {"f4"},                                                     // false
    {"f5"},                                                     // true
    {"fbfe37e43c8800759c"},                                     // -10^300
    {"fbc3f0000000000001"},                                     // below -2^64
    {"3bffffffffffffffff", "fbc3f0000000000000", "fadf800000"}, // -2^64
    {"3bfffffffffffffffe"},                                     // -2^64 + 1
    {"3b0020000000000000"},                                     // -2^53 - 1
    {"3b001fffffffffffff", "fbc340000000000000", "fada000000"}, // -2^53
    {"f9be00", "fabfc00000", "fbbff8000000000000"},             // -1.5
    {"20", "3800", "390000", "3a00000000", "3b0000000000000000", "f9bc00", "fabf800000"}, // -1
    {"f9b800"},                                                                           // -0.5
    {"f98001"},                                                                           // -2^-24
    {"00", "1800", "190000", "1b0000000000000000", "f90000", "f98000", "fa80000000"},     // 0
    {"f90001", "fa33800000", "fb3e70000000000000"}, // 2^-24, the least half float
    {"f903ff"},                                     // the greatest subnormal half float
    {"f90400", "fa38800000"},                       // 2^-14
    {"fb3fb999999999999a"},                         // 0.1
    {"fa3dcccccd"},                                 // 0.1 as a single float, which is slightly more
    {"01", "1801", "f93c00", "fa3f800000", "fb3ff0000000000000"}, // 1
    {"f93e00", "fa3fc00000"},                                     // 1.5
    {"17", "1817"},                                               // 23
    {"1818", "190018"},                                           // 24
    {"19ffe0", "f97bff"},                                         // 65504, the greatest half float
    {"1b0020000000000000", "fb4340000000000000"},                 // 2^53
    {"1b0020000000000001"},                                       // 2^53 + 1
    {"1b0020000000000002", "fb4340000000000001"},                 // 2^53 + 2
    {"1bfffffffffffff800", "fb43efffffffffffff"},                 // 2^64 - 2^11
    {"1bffffffffffffffff"},                                       // 2^64 - 1
    {"fb43f0000000000000", "fa5f800000"},                         // 2^64
    {"fb43f0000000000001"},                                       // above 2^64
    {"fb7e37e43c8800759c"},                                       // 10^300
    {"40", "5800"},                                               // bytes
    {"4100"},
    {"420000"},
    {"4101", "580101", "59000101"},
    {"41ff"},
    {"60", "7800"},                   // ""
    {"6141"},                         // "A"
    {"6161"},                         // "a"
    {"626161"},                       // "aa"
    {"6162"},                         // "b"
    {"62c3a4"},                       // "ä"
    {"80", "9800"},                   // []
    {"81f6"},                         // [null]
    {"82f6f6"},                       // [null, null]
    {"8100"},                         // [0]
    {"8200f6"},                       // [0, null]
    {"820001", "82f90000fa3f800000"}, // [0, 1]
    {"8101", "81f93c00", "980101"},   // [1]
    {"82014100"},                     // [1, h'00']
    {"820161ff"},                     // [1, text]
    {"82410000"},                     // [h'00', 0]
    {"82410001"},                     // [h'00', 1]
    {"8261610a"},                     // ["a", 10]
    {"8261610b"},                     // ["a", 11]
    {"828000"},                       // [[], 0]
    {"8282010203"},                   // [[1, 2], 3]
    {"8282010204"},                   // [[1, 2], 4]
    {"8281810100"},                   // [[[1]], 0]
    {"8281810101"},                   // [[[1]], 1]
    {"8181818181818100"},             // 0 in seven arrays
    {"8181818181818101"},             // 1 in seven arrays
    {"828181818181810100"},           // [1 in six arrays, 0]
    {"828181818181810101"},           // [1 in six arrays, 1]
};

// Asserts that `a`, a value from the row `row`, compares correctly with each entry of the row
// `other`.
static void expect_order_of_rows(int row, const struct bytes *a, int other)
{
    for (int i = 0; i < ENCODINGS_MAX && ordered[other][i] != NULL; i++) {
        struct bytes b = from_hex(ordered[other][i]);
        // NOLINTNEXTLINE(clang-analyzer-core.CallAndMessage): `row` is always within bounds
        ck_assert_msg(sign(compare_bytes(a, &b)) == sign(row - other), "%s, %s", ordered[row][0],
                      ordered[other][i]);
    }
}

CASE("value");

// Comparing every pair in both directions shows that the order is total, transitive and
// antisymmetric.
TEST(p1_values_have_a_total_order_that_ignores_their_encoding, .loops = COUNT(ordered))
{
    for (int i = 0; i < ENCODINGS_MAX && ordered[_i][i] != NULL; i++) {
        struct bytes a = from_hex(ordered[_i][i]);
        for (int other = 0; other < (int)COUNT(ordered); other++) {
            expect_order_of_rows(_i, &a, other);
        }
    }
}

// Only the first row of the table is null.
TEST(value_is_null_only_for_null_or_an_empty_encoding, .loops = COUNT(ordered))
{
    for (int i = 0; i < ENCODINGS_MAX && ordered[_i][i] != NULL; i++) {
        struct bytes value = from_hex(ordered[_i][i]);
        ck_assert_int_eq(value_is_null((struct value){value.at, value.len}), _i == 0);
    }
}

TEST(missing_value_is_null_and_ranks_below_a_number)
{
    const struct value one = {(const uint8_t *)"\x01", 1};
    ck_assert(value_is_null(VALUE_NULL));
    ck_assert_int_eq(value_compare(VALUE_NULL, VALUE_NULL), 0);
    ck_assert_int_lt(value_compare(VALUE_NULL, one), 0);
    ck_assert_int_gt(value_compare(one, VALUE_NULL), 0);
}

TEST(longest_values_are_compared_to_their_last_byte)
{
    struct bytes a = {VALUE_MAX_BYTES, {0x58, VALUE_MAX_BYTES - 2}}, b = a;
    b.at[VALUE_MAX_BYTES - 1] = 1;
    ck_assert_int_eq(compare_bytes(&a, &a), 0);
    ck_assert_int_lt(compare_bytes(&a, &b), 0);
}

// The codec rejects these encodings: truncated items, lengths beyond the data, reserved bytes, a
// map and a tag.
static const char *const unreadable[] = {
    "18",
    "19ff",
    "fa3f80",
    "fb3ff00000000000",
    "1c0000000000000000000000000000000000",
    "1f",
    "ff",
    "f7",
    "f8ff",
    "42ff",
    "5bffffffffffffffff00",
    "7bffffffffffffffff61",
    "a1616101",
    "c101",
};

// These arrays are truncated or nested too deeply.
static const char *const broken_arrays[] = {
    "81",
    "8200",
    "9bffffffffffffffff",
    "9bffffffffffffffff00",
    "8181818181818181818181",
    "82818181818181818100",
};

// Asserts that `a` equals itself, and that swapping `a` and `b` reverses the result. `a` is copied
// to a block of its exact size, so that a sanitizer catches a read beyond the end.
static void expect_consistent_order(const struct bytes *a, const struct bytes *b)
{
    uint8_t *block = malloc(a->len);
    struct value value = {block, a->len}, other = {b->at, b->len};
    memcpy(block, a->at, a->len);
    ck_assert_int_eq(value_compare(value, value), 0);
    ck_assert_int_eq(sign(value_compare(value, other)), -sign(value_compare(other, value)));
    free(block);
}

TEST(unreadable_value_counts_as_null, .loops = COUNT(unreadable))
{
    struct bytes value = from_hex(unreadable[_i]), null = from_hex("f6");
    expect_consistent_order(&value, &null);
    ck_assert_int_eq(compare_bytes(&value, &null), 0);
    ck_assert(value_is_null((struct value){value.at, value.len}));
}

TEST(broken_array_ranks_above_text_and_compares_consistently, .loops = COUNT(broken_arrays))
{
    struct bytes value = from_hex(broken_arrays[_i]), text = from_hex("60");
    ck_assert_int_gt(compare_bytes(&value, &text), 0); // it still ranks as an array
    for (size_t i = 0; i < COUNT(ordered); i++) {
        struct bytes other = from_hex(ordered[i][0]);
        expect_consistent_order(&value, &other);
    }
}
