// SPDX-License-Identifier: MIT
// Messages: every reason to drop one can be told from all others in a log (M2).
#include <string.h>

#include "core/base/message.h"
#include "harness/test.h"

CASE("message");

TEST(m2_each_reason_has_a_text_of_its_own, .loops = DROP_COUNT)
{
    const char *text = drop_text((enum drop)_i);
    ck_assert_uint_gt(strlen(text), strlen("?"));
    ck_assert_str_eq(drop_text(DROP_COUNT), "?"); // and no reason at all has none
    for (int other = 0; other < _i; other++) {
        ck_assert_str_ne(text, drop_text((enum drop)other));
    }
}

TEST(m2_the_bounds_are_those_of_the_paper)
{
    ck_assert_int_eq(MESSAGE_MAX_BYTES, 4096);
    ck_assert_int_eq(MESSAGE_MAX_DEPTH, 8);
    ck_assert_int_eq(HISTORY_MAX, 64);
    ck_assert_int_eq(VALUE_MAX_BYTES, 256);
    ck_assert_int_eq(VALUE_MAX_DEPTH, MESSAGE_MAX_DEPTH - 1);
    ck_assert_int_eq(NAME_MAX_BYTES, 64);
}
