// SPDX-License-Identifier: MIT
// Tests msgpack_scan(), which finds the end of a MessagePack item in a stream without decoding it.
// The tests cover each format, truncation at each byte, nesting, and headers that claim huge sizes.
// For an incomplete item, the scanner reports the least size that the item can have.

#include "base/format/msgpack_scan.h"
#include "harness/test.h"

#include <stdlib.h>
#include <string.h>

enum { DEPTH = 4, ITEM_MAX = 256 };

struct bytes {
    uint8_t bytes[ITEM_MAX];
    size_t len;
};

// Scans a copy of the exact size, so that a sanitizer catches a read beyond the end.
static enum msgpack_scan_result scan(const uint8_t *bytes, size_t len, unsigned depth_max,
                                     size_t *size)
{
    uint8_t *copy = malloc(len > 0 ? len : 1);
    ck_assert_ptr_nonnull(copy);
    memcpy(copy, bytes, len);
    *size = 0;
    enum msgpack_scan_result found = msgpack_scan(copy, len, depth_max, size);
    free(copy);
    return found;
}

// Asserts that the bytes are one complete item, with or without further bytes behind it, and that
// each shorter prefix is incomplete.
static void expect_item(const uint8_t *bytes, size_t len)
{
    uint8_t more[2 * ITEM_MAX];
    size_t size;
    ck_assert_int_eq(scan(bytes, len, DEPTH, &size), MSGPACK_COMPLETE);
    ck_assert_uint_eq(size, len);
    memset(more, 0xc1, sizeof more);
    memcpy(more, bytes, len);
    ck_assert_int_eq(scan(more, sizeof more, DEPTH, &size), MSGPACK_COMPLETE);
    ck_assert_uint_eq(size, len);
    for (size_t part = 0; part < len; part++) {
        ck_assert_int_eq(scan(bytes, part, DEPTH, &size), MSGPACK_INCOMPLETE);
        ck_assert_uint_gt(size, part);
        ck_assert_uint_le(size, len);
    }
}

#define BYTES(...) ((const uint8_t[]){__VA_ARGS__})
#define EXPECT_ITEM(...) expect_item(BYTES(__VA_ARGS__), sizeof BYTES(__VA_ARGS__))
#define SCAN(depth, size, ...) scan(BYTES(__VA_ARGS__), sizeof BYTES(__VA_ARGS__), depth, size)

FIXTURE(.timeout_s = 60);
CASE("scan");

TEST(scan_finds_the_end_of_numbers_booleans_and_nil)
{
    EXPECT_ITEM(0x00);
    EXPECT_ITEM(0x7f);
    EXPECT_ITEM(0xe0);
    EXPECT_ITEM(0xff);
    EXPECT_ITEM(0xc0); // nil
    EXPECT_ITEM(0xc2); // false
    EXPECT_ITEM(0xc3); // true
    for (int is_signed = 0; is_signed < 2; is_signed++) {
        uint8_t first = is_signed ? 0xd0 : 0xcc;
        expect_item((uint8_t[3]){first}, 2);
        expect_item((uint8_t[3]){first + 1}, 3);
        expect_item((uint8_t[5]){first + 2}, 5);
        expect_item((uint8_t[9]){first + 3}, 9);
    }
    expect_item((uint8_t[5]){0xca}, 5);
    expect_item((uint8_t[9]){0xcb}, 9);
}

TEST(scan_finds_the_end_of_bytes_text_and_extensions)
{
    EXPECT_ITEM(0xa0);
    expect_item((uint8_t[32]){0xbf}, 32);
    for (uint8_t form = 0; form < 2; form++) {
        uint8_t first = form == 0 ? 0xc4 : 0xd9;
        expect_item((uint8_t[2]){first, 0}, 2);
        expect_item((uint8_t[202]){first, 200}, 202);
        expect_item((uint8_t[203]){first + 1, 0, 200}, 203);
        expect_item((uint8_t[205]){first + 2, 0, 0, 0, 200}, 205);
    }
    // Extensions, which have a byte for their type.
    expect_item((uint8_t[203]){0xc7, 200}, 203);
    expect_item((uint8_t[204]){0xc8, 0, 200}, 204);
    expect_item((uint8_t[206]){0xc9, 0, 0, 0, 200}, 206);
    for (uint8_t power = 0; power < 5; power++) {
        expect_item((uint8_t[18]){0xd4 + power}, 2 + ((size_t)1 << power));
    }
}

TEST(scan_finds_the_end_of_arrays_and_maps)
{
    EXPECT_ITEM(0x90);
    EXPECT_ITEM(0x80);
    EXPECT_ITEM(0x92, 0x01, 0xa1, 'x');
    EXPECT_ITEM(0x81, 0xa1, 'k', 0x92, 0xcd, 1, 0, 0xc4, 1, 7);
    expect_item((uint8_t[16]){0x9f}, 16);
    expect_item((uint8_t[31]){0x8f}, 31);
    expect_item((uint8_t[203]){0xdc, 0, 200}, 203);
    expect_item((uint8_t[205]){0xdd, 0, 0, 0, 200}, 205);
    expect_item((uint8_t[203]){0xde, 0, 100}, 203);
    expect_item((uint8_t[205]){0xdf, 0, 0, 0, 100}, 205);
    EXPECT_ITEM(0x93, 0x91, 0x91, 0x01, 0x80, 0x92, 0x90, 0x02);
}

TEST(nesting_beyond_the_given_depth_is_invalid)
{
    size_t size;
    ck_assert_int_eq(SCAN(0, &size, 0x91, 1), MSGPACK_INVALID);
    ck_assert_int_eq(SCAN(1, &size, 0x91, 1), MSGPACK_COMPLETE);
    ck_assert_int_eq(SCAN(1, &size, 0x91, 0x90), MSGPACK_COMPLETE);
    ck_assert_int_eq(SCAN(1, &size, 0x91, 0x91), MSGPACK_INVALID); // even though it is incomplete
    ck_assert_int_eq(SCAN(1, &size, 0x81, 1, 0x91), MSGPACK_INVALID);
    ck_assert_int_eq(SCAN(2, &size, 0x92, 0x91, 1, 0x91, 1), MSGPACK_COMPLETE);
    ck_assert_int_eq(SCAN(2, &size, 0x92, 0x91, 1, 0x91, 0x91, 1), MSGPACK_INVALID);
}

TEST(nesting_is_valid_up_to_the_maximum_depth)
{
    uint8_t nested[MSGPACK_DEPTH_MAX + 2];
    size_t size;
    memset(nested, 0x91, sizeof nested);
    nested[MSGPACK_DEPTH_MAX] = 1;
    ck_assert_int_eq(scan(nested, sizeof nested, MSGPACK_DEPTH_MAX, &size), MSGPACK_COMPLETE);
    nested[MSGPACK_DEPTH_MAX] = 0x91;
    ck_assert_int_eq(scan(nested, sizeof nested, MSGPACK_DEPTH_MAX, &size), MSGPACK_INVALID);
}

TEST(reserved_byte_c1_is_invalid)
{
    size_t size;
    ck_assert_int_eq(SCAN(DEPTH, &size, 0xc1), MSGPACK_INVALID);
    ck_assert_int_eq(SCAN(DEPTH, &size, 0x92, 1, 0xc1), MSGPACK_INVALID);
}

static size_t saturated(uint64_t size)
{
    return size < SIZE_MAX ? (size_t)size : SIZE_MAX;
}

// The header alone gives the size, so a reader can refuse a huge item without waiting for it.
TEST(incomplete_item_reports_its_minimum_size)
{
    size_t size;
    ck_assert_int_eq(SCAN(DEPTH, &size, 0xdd, 0xff, 0xff, 0xff, 0xff), MSGPACK_INCOMPLETE);
    ck_assert_uint_eq(size, saturated(5 + UINT64_C(0xffffffff)));
    ck_assert_int_eq(SCAN(DEPTH, &size, 0xdf, 0xff, 0xff, 0xff, 0xff), MSGPACK_INCOMPLETE);
    ck_assert_uint_eq(size, saturated(5 + 2 * UINT64_C(0xffffffff)));
    ck_assert_int_eq(SCAN(DEPTH, &size, 0xc6, 0xff, 0xff, 0xff, 0xff), MSGPACK_INCOMPLETE);
    ck_assert_uint_eq(size, saturated(5 + UINT64_C(0xffffffff)));
    ck_assert_int_eq(SCAN(DEPTH, &size, 0xdc, 1, 0, 0xda, 1, 0), MSGPACK_INCOMPLETE);
    ck_assert_uint_eq(size, 3 + 3 + 256 + 255);
    ck_assert_int_eq(SCAN(DEPTH, &size, 0x93, 0xda, 1), MSGPACK_INCOMPLETE);
    ck_assert_uint_eq(size, 1 + 3 + 2);
}

static void fill_with_random_bytes(struct bytes *input)
{
    static uint64_t state = 1;
    for (size_t i = 0; i < sizeof input->bytes; i++) {
        state = state * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
        // Half of the bytes are biased towards the headers of arrays and maps, so that items nest.
        uint8_t byte = (uint8_t)(state >> 56);
        input->bytes[i] = state >> 40 & 1 ? byte : 0x80 | (byte & 0x5f);
    }
    input->len = state >> 32 & 127;
}

TEST(scan_of_random_bytes_gives_consistent_results)
{
    int complete_count = 0;
    for (int i = 0; i < 10000; i++) {
        struct bytes input;
        size_t size;
        fill_with_random_bytes(&input);
        switch (scan(input.bytes, input.len, DEPTH, &size)) {
        case MSGPACK_COMPLETE:
            ck_assert_uint_le(size, input.len);
            expect_item(input.bytes, size);
            complete_count++;
            break;
        case MSGPACK_INCOMPLETE:
            ck_assert_uint_gt(size, input.len);
            break;
        case MSGPACK_INVALID:
            break;
        }
    }
    ck_assert_int_gt(complete_count, 1000);
}
