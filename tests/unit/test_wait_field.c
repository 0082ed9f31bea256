// SPDX-License-Identifier: MIT
// The field of an announcement that has an agent's own `leave-after`.

#include "base/format/wait_field.h"
#include "harness/test.h"

#include <jansson.h>
#include <stdlib.h>

static int64_t read_ms(const char *field, const char *group)
{
    json_t *about = json_pack("{s:o*}", "wait", json_loads(field, JSON_DECODE_ANY, NULL));
    const int64_t wait_ms = wait_field_read_ms(about, group);
    json_decref(about);
    return wait_ms;
}

static const struct {
    struct group_wait waits[3];
    const char *field;
} written[] = {
    {{{"a", 0}, {"b", 0}, {"c", 0}}, "0"},
    {{{"a", 0}, {"b", 120000}, {"c", 120000}}, "[120,{\"a\":0}]"},
    {{{"a", 500}, {"b", 604800000}, {"c", 0}}, "[0.5,{\"b\":604800,\"c\":0}]"},
    {{{"a", 1}, {"b", 300}, {"c", 604799999}}, NULL}, // the digits depend on Jansson's version
};

TEST(usual_value_stands_once_and_each_group_reads_its_own,
     .loops = sizeof written / sizeof *written)
{
    const struct group_wait *waits = written[_i].waits;
    char *field = wait_field_write(waits, 3);
    if (written[_i].field != NULL) {
        ck_assert_str_eq(field, written[_i].field);
    }
    for (int i = 0; i < 3; i++) {
        ck_assert_int_eq(read_ms(field, waits[i].group), waits[i].wait_ms);
    }
    free(field);
}

static const char *const bad[] = {
    "",     "-1", "604801", "1e300",  "9223372036854775807", "\"60\"",          "true",
    "null", "{}", "[]",     "[[60]]", "[null,{}]",           "[60,{\"g\":-5}]", "[60,{\"g\":{}}]",
};

TEST(bad_value_is_none, .loops = sizeof bad / sizeof *bad)
{
    ck_assert_int_eq(read_ms(bad[_i], "g"), -1);
}
