// SPDX-License-Identifier: MIT
// The values of shared objects between JSON and CBOR: converted exactly, or refused.
#include "asyncactor/strict.h"
#include "harness/test.h"

#include <string.h>

#define BYTES(text) text, sizeof(text) - 1

struct pair {
    const char *cbor;
    size_t len;
    const char *json;
};

CASE("cbor_json");

static const struct pair both_ways[] = {
    {BYTES("\xfb\x7f\xef\xff\xff\xff\xff\xff\xff"), "1.7976931348623157e308"},
    {BYTES("\xfb\x3f\xb9\x99\x99\x99\x99\x99\x9a"), "0.1"},
    {BYTES("\x3b\x7f\xff\xff\xff\xff\xff\xff\xff"), "-9223372036854775808"},
    {BYTES("\x63x\x00y"), "\"x\\u0000y\""},
    {BYTES("\x85\xf4\xf5\xf6\x60\x80"), "[false, true, null, \"\", []]"},
    {BYTES("\xa2\x61k\x01\x60\xa0"), "{\"k\": 1, \"\": {}}"},
};

TEST(a_value_converts_both_ways, .loops = sizeof both_ways / sizeof *both_ways)
{
    const struct pair *pair = &both_ways[_i];
    char cbor[32], json[64];
    size_t json_len = strlen(pair->json);
    ck_assert_int_eq(actor_json_to_cbor(pair->json, cbor, pair->len), (int)pair->len);
    ck_assert_mem_eq(cbor, pair->cbor, pair->len);
    ck_assert_int_eq(actor_cbor_to_json(cbor, pair->len, json, json_len + 1), (int)json_len);
    ck_assert_str_eq(json, pair->json);
    ck_assert_int_eq(actor_cbor_to_json(cbor, pair->len, json, json_len), ACTOR_EINVAL);
    ck_assert_int_eq(actor_json_to_cbor(pair->json, cbor, pair->len - 1), ACTOR_EINVAL);
}

// Values that only a program of the library can store.
static const struct pair one_way[] = {
    {BYTES(""), "null"},
    {BYTES("\x1b\xff\xff\xff\xff\xff\xff\xff\xff"), "18446744073709551615"},
    {BYTES("\x3b\xff\xff\xff\xff\xff\xff\xff\xfe"), "-18446744073709551615"},
    {BYTES("\x3b\xff\xff\xff\xff\xff\xff\xff\xff"), "-18446744073709551616"},
    {BYTES("\xf9\x00\x01"), "5.9604644775390625e-8"},
    {BYTES("\x9f\x01\xbf\x60\xf7\xff\xff"), "[1, {\"\": null}]"},
    {BYTES("\x82\xc1\x82\xf9\x7e\x00\x7f\x61x\xff\x02"), "[null, 2]"},
    {BYTES("\x42\x0a\x1b"), "\"h'0a1b'\""},
    {BYTES("\xa2\x62k\x00\x01\x81\x61x\x02"), "{\"k\\u0000\": 1, \"[\\\"x\\\"]\": 2}"},
};

TEST(a_value_beyond_the_json_parser_is_written_exactly, .loops = sizeof one_way / sizeof *one_way)
{
    char json[64];
    ck_assert_int_gt(actor_cbor_to_json(one_way[_i].cbor, one_way[_i].len, json, sizeof json), 0);
    ck_assert_str_eq(json, one_way[_i].json);
}

static const struct pair refused[] = {
    {BYTES("\x82\x01"), "a truncated array"},
    {BYTES("\x81\xf9\x7e\x00"), "NaN"},
    {BYTES("\x9b\x7f\xff\xff\xff\xff\xff\xff\xff"), "a huge declared size"},
    {BYTES("\x9f\x01"), "an array without its break"},
    {BYTES("\x81\xff"), "a stray break"},
    {BYTES("\x61\xff"), "invalid UTF-8"},
    {BYTES("\x7f\x61x\xff"), "a chunked string"},
};

TEST(what_cannot_be_converted_is_refused, .loops = sizeof refused / sizeof *refused)
{
    char json[64];
    int result = actor_cbor_to_json(refused[_i].cbor, refused[_i].len, json, sizeof json);
    ck_assert_msg(result == ACTOR_EINVAL, "%s gives %d", refused[_i].json, result);
}
