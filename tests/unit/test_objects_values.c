// SPDX-License-Identifier: MIT
// Tests the canonical CBOR form of the values in a strict group's shared objects. Equal values must
// have equal bytes, whichever encoder a user has. canonical_write() converts a value to that form,
// and canonical_take() accepts no other. The tests write CBOR in hexadecimal.

#include "harness/test.h"
#include "objects_host.h"
#include "strict/objects/base/canonical.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static size_t read_hex(const char *hex, uint8_t *bytes)
{
    size_t len = strlen(hex) / 2;
    for (size_t i = 0; i < len; i++) {
        const char digits[3] = {hex[2 * i], hex[2 * i + 1]};
        bytes[i] = (uint8_t)strtoul(digits, NULL, 16);
    }
    return len;
}

// Asserts that `expected` is the canonical form of `given`, and that no shorter buffer takes it. If
// `expected` is NULL, asserts that `given` is refused.
static void assert_canonical_form(const char *given, const char *expected)
{
    uint8_t bytes[200], written[200] = {0}, wanted[200] = {0};
    struct span from = {bytes, read_hex(given, bytes)}, value;
    uint8_t *end = canonical_write(&from, written, written + sizeof written);
    ck_assert_msg((end != NULL) == (expected != NULL), "%s", given);
    if (expected == NULL) {
        from = (struct span){bytes, strlen(given) / 2};
        ck_assert_msg(!canonical_take(&from, &value), "%s", given);
        return;
    }
    size_t len = read_hex(expected, wanted);
    ck_assert_uint_eq((size_t)(end - written), len);
    ck_assert_mem_eq(written, wanted, len);
    from = (struct span){written, len};
    ck_assert(canonical_take(&from, &value) && from.len == 0 && value.len == len);
    from = (struct span){bytes, strlen(given) / 2};
    ck_assert_int_eq(canonical_take(&from, &value), strcmp(given, expected) == 0);
    for (size_t capacity = 0; capacity < len; capacity++) {
        from = (struct span){bytes, strlen(given) / 2};
        ck_assert_ptr_null(canonical_write(&from, written, written + capacity));
    }
}

CASE("objects_values");

TEST(values_are_converted_to_their_canonical_form)
{
    static const char *const values[][2] = {
        {"01", "01"},
        {"1801", "01"},
        {"1b0000000000000100", "190100"},
        {"3b0000000000000017", "37"},
        {"fb3ff8000000000000", "f93e00"}, // 1.5
        {"fa3fc00000", "f93e00"},         // 1.5
        {"fb3ff0000000000001", "fb3ff0000000000001"},
        {"fb47efffffe0000000", "fa7f7fffff"}, // the largest single-precision float
        {"fb8000000000000000", "f98000"},     // -0.0
        {"f90001", "fa33800000"},             // a subnormal half is widened
        {"fb40effc0000000000", "f97bff"},     // 65504, the largest half-precision float
        {"fb40effe0000000000", "fa477ff000"}, // 65520
        {"7803616263", "63616263"},
        {"9801f6", "81f6"},
        {"a26162016161f5", "a26161f5616201"},
        {"a361630361610161620a", "a361610161620a616303"},
        {"a2626161016162f4", "a26162f462616101"}, // the shorter key first
        {"81a2616201616102", "81a2616102616201"},
        {"4100", "4100"},
    };
    for (size_t i = 0; i < sizeof values / sizeof *values; i++) {
        assert_canonical_form(values[i][0], values[i][1]);
    }
}

TEST(malformed_or_unsupported_cbor_is_refused)
{
    static const char *const values[] = {
        "",
        "18",
        "61",
        "61ff",
        "62c080",
        "63eda080",
        "64f4908080",
        "5f4100ff",
        "7f6161ff",
        "9f01ff",
        "bf616101ff",
        "c001",
        "f7",
        "f97e00",
        "f97c00",
        "fb7ff0000000000000",
        "a261610161610a",
        "8201",
        "a16161",
        "9b7fffffffffffffff",
        "bb7fffffffffffffff",
        "ff",
        "f820",
        "1c",
    };
    for (size_t i = 0; i < sizeof values / sizeof *values; i++) {
        assert_canonical_form(values[i], NULL);
    }
}

TEST(nesting_beyond_the_depth_limit_is_refused)
{
    char given[2 * CANONICAL_DEPTH_MAX + 5] = "";
    for (int i = 0; i < CANONICAL_DEPTH_MAX; i++) {
        strcat(given, "81"); // NOLINT(clang-analyzer-security.insecureAPI.strcpy)
    }
    strcat(given, "01"); // NOLINT(clang-analyzer-security.insecureAPI.strcpy)
    assert_canonical_form(given, given);
    memcpy(given + 2 * CANONICAL_DEPTH_MAX, "8101", 5);
    assert_canonical_form(given, NULL);
}

// The map has thousands of keys, in descending order.
TEST(a_large_map_is_sorted)
{
    enum { KEYS = 9999 };
    static uint8_t given[64 * 1024], written[64 * 1024];
    size_t len = 3;
    memcpy(given, (uint8_t[]){0xb9, KEYS >> 8, KEYS & 0xff}, 3);
    for (int i = KEYS; i > 0; i--, len += 6) {
        char text[12];
        snprintf(text, sizeof text, "%04d", i);
        given[len] = 0x64;
        memcpy(given + len + 1, text, 4);
        given[len + 5] = 0xf6;
    }
    struct span from = {given, len}, value;
    uint8_t *end = canonical_write(&from, written, written + sizeof written);
    ck_assert_ptr_nonnull(end);
    ck_assert_uint_eq((size_t)(end - written), len);
    ck_assert_mem_eq(written + 3,
                     "\x64"
                     "0001",
                     5);
    from = (struct span){written, len};
    ck_assert(canonical_take(&from, &value));
}

static int sign(int order)
{
    return (order > 0) - (order < 0);
}

// The values are listed in ascending order, and each pair is compared.
TEST(values_of_all_types_are_totally_ordered)
{
    static const char *const values[] = {
        "f6",
        "f4",
        "f5",
        "3bffffffffffffffff",
        "fbc3dfffffffffffff",
        "20",
        "f90000",
        "f98000",
        "01",
        "f93e00",
        "02",
        "18ff",
        "1b7fffffffffffffff",
        "1b8000000000000000",
        "fa5f000000",
        "1bffffffffffffffff",
        "fa5f800000",
        "60",
        "6161",
        "626161",
        "6162",
        "4100",
        "80",
        "8101",
        "a0",
    };
    enum { COUNT = sizeof values / sizeof *values };
    uint8_t a[20], b[20];
    for (int i = 0; i < COUNT; i++) {
        for (int k = 0; k < COUNT; k++) {
            struct span first = {a, read_hex(values[i], a)}, second = {b, read_hex(values[k], b)};
            ck_assert_msg(sign(canonical_compare(first, second)) == sign(i - k), "%s %s", values[i],
                          values[k]);
        }
    }
}
