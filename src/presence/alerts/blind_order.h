// SPDX-License-Identifier: MIT
// Rule AL7: the order in which plain members report their blindness. A shorter `leave-after` comes
// first, because a host with a long one is more likely cut off itself. Then the lower name does.
#ifndef PRESENCE_BLIND_ORDER_H
#define PRESENCE_BLIND_ORDER_H

#include <stdbool.h>
#include <stdint.h>

// How the other agents that are online and not muted compare with this one. Initialize with zeros
// and `leave_after_ns`.
struct blind_order {
    int64_t leave_after_ns; // this agent's own
    uint32_t before_by_name, before_by_value;
    uint32_t unknown_before; // agents with a lower name that have announced no value
    bool has_shorter;        // some agent has a shorter `leave-after`
    bool has_overtaken;      // some agent with a lower name has a longer one
};

// `leave_after_ns` is -1 if the agent has announced none.
static inline void blind_order_add(struct blind_order *order, bool has_lower_name,
                                   int64_t leave_after_ns)
{
    if (has_lower_name) {
        order->before_by_name++;
    }

    if (leave_after_ns >= 0 && leave_after_ns < order->leave_after_ns) {
        order->has_shorter = true;
        order->before_by_value++;
        return;
    }
    if (!has_lower_name) {
        return;
    }

    if (leave_after_ns < 0) {
        order->unknown_before++;
    } else if (leave_after_ns == order->leave_after_ns) {
        order->before_by_value++;
    } else {
        order->has_overtaken = true;
    }
}

// Returns the number of agents before this one.
static inline uint32_t blind_order_rank(const struct blind_order *order)
{
    // An agent without a value may go by names, and so rely on one that this agent has overtaken.
    if (order->has_overtaken) {
        return order->before_by_value;
    }
    return order->before_by_value + order->unknown_before;
}

// Returns for how long this agent takes its blindness for a break of its own link, unless it is
// among the first.
static inline int64_t blind_order_delay_ns(const struct blind_order *order)
{
    return order->has_shorter ? order->leave_after_ns : 0;
}

#endif
