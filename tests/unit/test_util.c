// SPDX-License-Identifier: MIT
// Byte order, hashes, UTF-8 and hexadecimal encoding.
#include "base/util/byte_order.h"
#include "base/util/hash.h"
#include "base/util/hex.h"
#include "base/util/utf8.h"
#include "harness/test.h"

CASE("util");

TEST(integers_are_stored_most_significant_byte_first)
{
    uint8_t bytes[8] = {0};
    be_store(bytes, 0xaa010203, 3);
    ck_assert_mem_eq(bytes, "\1\2\3\0", 4);
    ck_assert_uint_eq(be_load(bytes, 3), 0x010203);
    ck_assert_uint_eq(be_load(bytes, 0), 0);
    be_store(bytes, UINT64_MAX - 1, 8);
    ck_assert_uint_eq(be_load(bytes, 8), UINT64_MAX - 1);
}

TEST(hashes_match_the_published_values)
{
    ck_assert_uint_eq(fnv1a_text("foobar"), UINT64_C(0x85944171f73967e8));
    ck_assert_uint_eq(fnv1a(fnv1a_text("foo"), "bar", 3), fnv1a_text("foobar"));
    ck_assert_uint_eq(fnv1a32_text("foobar"), 0xbf9cf968);
    ck_assert_uint_eq(splitmix_mix(SPLITMIX_GAMMA), UINT64_C(0xe220a8397b1dcdaf));
}

TEST(validation_follows_rfc_3629)
{
    static const struct {
        const char *text;
        size_t len;
    } cases[] = {
        {"ab", 1},
        {"\xc2\x80", 2},
        {"\xe0\xa0\x80", 3},
        {"\xed\x9f\xbf", 3},
        {"\xf0\x90\x80\x80", 4},
        {"\xf4\x8f\xbf\xbf", 4},
        {"\x80", 0},
        {"\xc1\xbf", 0},
        {"\xc2z", 0},
        {"\xe2\x82", 0},
        {"\xe0\x9f\xbf", 0},
        {"\xed\xa0\x80", 0},
        {"\xf0\x8f\xbf\xbf", 0},
        {"\xf4\x90\x80\x80", 0},
        {"\xf5\x80\x80\x80", 0},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const char *text = cases[i].text;
        ck_assert_uint_eq(utf8_char_len((const uint8_t *)text, strlen(text)), cases[i].len);
    }
}

TEST(decoding_stops_at_the_end_of_the_string)
{
    uint32_t code;
    ck_assert_uint_eq(utf8_decode("\xe2\x82\xac", &code), 3);
    ck_assert_uint_eq(code, 0x20ac);
    ck_assert_uint_eq(utf8_decode("\xf0\x90", &code), 0);
}

TEST(hex_is_read_in_either_case_and_written_in_lowercase)
{
    uint8_t bytes[3];
    char text[7];
    ck_assert_uint_eq(hex_decode("09aFAf", bytes, sizeof bytes), 3);
    hex_encode(text, bytes, sizeof bytes);
    ck_assert_str_eq(text, "09afaf");
    ck_assert_uint_eq(hex_decode("", bytes, sizeof bytes), 0);
    ck_assert_uint_eq(hex_decode("0", bytes, sizeof bytes), SIZE_MAX);
    ck_assert_uint_eq(hex_decode("0g", bytes, sizeof bytes), SIZE_MAX);
    ck_assert_uint_eq(hex_decode("00000000", bytes, sizeof bytes), SIZE_MAX);
}
