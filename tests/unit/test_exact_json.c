// SPDX-License-Identifier: MIT
// Doubles in JSON text are exact and short, and nothing else in the text changes.
#include "base/format/exact_json.h"
#include "harness/test.h"

#include <math.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

CASE("exact_json");

static const char *const texts[] = {
    "0.1",
    "1.0",
    "-0.0",
    "100000.0",
    "1e22",
    "0.30000000000000004",
    "0.6666666666666666",
    "1798234567.1234567",
    "1.7976931348623157e308",
    "-2.2250738585072014e-308",
    "5e-324",
    "9223372036854775807",
    "[0.1, -52.520008, {\"0.10000000000000001\": 1e-7}, true, null]",
    "[\"\\\\\", 0.1, \"\\\"0.10000000000000001\\u0000\"]",
};

TEST(text_is_written_as_it_was_read, .loops = sizeof texts / sizeof *texts)
{
    char text[100];
    size_t len = strlen(texts[_i]);
    json_t *json = json_loads(texts[_i], JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);
    ck_assert_int_eq(exact_json_write(json, 0, text, len + 1), (int)len);
    ck_assert_str_eq(text, texts[_i]);
    ck_assert_int_eq(exact_json_write(json, 0, text, len), -1);
    json_decref(json);
}

TEST(doubles_of_every_magnitude_keep_their_bits)
{
    uint64_t bits = 1, read_bits;
    for (int i = 0; i < 2000; i++) {
        double number;
        bits = bits * 6364136223846793005U + 1442695040888963407U;
        memcpy(&number, &bits, sizeof number);
        if (isfinite(number)) {
            json_t *json = json_real(number);
            char *text = exact_json_dumps(json, 0);
            number = strtod(text, NULL);
            memcpy(&read_bits, &number, sizeof read_bits);
            ck_assert_msg(read_bits == bits, "%s", text);
            free(text);
            json_decref(json);
        }
    }
}

TEST(a_missing_value_is_a_failure)
{
    char text[8];
    ck_assert_ptr_null(exact_json_dumps(NULL, 0));
    ck_assert_int_eq(exact_json_write(NULL, 0, text, sizeof text), -1);
}
