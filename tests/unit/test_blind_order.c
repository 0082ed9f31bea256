// SPDX-License-Identifier: MIT
// The order in which plain members report their blindness (rule AL7).

#include "harness/test.h"
#include "presence/alerts/blind_order.h"

enum { AGENTS = 4, NONE = -1 };

// The agents are in the order of their names.
static const struct {
    int64_t values[AGENTS];
    uint32_t ranks[AGENTS];
    int64_t delays[AGENTS];
} groups[] = {
    {{20, 20, 20, 20}, {0, 1, 2, 3}, {0, 0, 0, 0}},
    {{600, 0, 20, 0}, {3, 0, 2, 1}, {600, 0, 20, 0}},
    {{600, 600, NONE, 0}, {1, 2, 0, 0}, {600, 600, 0, 0}},
    {{600, NONE, 0, 0}, {2, 0, 0, 1}, {600, 0, 0, 0}},
    {{NONE, NONE, 20, 20}, {0, 0, 2, 3}, {0, 0, 0, 0}},
};

TEST(shorter_value_comes_first_and_an_agent_without_one_goes_by_its_name,
     .loops = sizeof groups / sizeof *groups)
{
    const int64_t *values = groups[_i].values;
    for (int self = 0; self < AGENTS; self++) {
        if (values[self] == NONE) {
            continue;
        }

        struct blind_order order = {.leave_after_ns = values[self]};
        for (int other = 0; other < AGENTS; other++) {
            if (other != self) {
                blind_order_add(&order, other < self, values[other]);
            }
        }
        ck_assert_uint_eq(blind_order_rank(&order), groups[_i].ranks[self]);
        ck_assert_int_eq(blind_order_delay_ns(&order), groups[_i].delays[self]);
    }
}
