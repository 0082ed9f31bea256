// SPDX-License-Identifier: MIT
// Orders the runners and hooks of a group on one host: floating addresses come first and go last.
// Decides who must wait. Reads no clock.
#ifndef SERVICE_RULES_ADDRESS_ORDER_H
#define SERVICE_RULES_ADDRESS_ORDER_H

#include "base/util/time_units.h"

#include <stdbool.h>
#include <stdint.h>

// A frozen runner of an address delays the start of the service by at most this time.
#define ADDRESS_WAIT_MAX_NS (2 * NS_PER_S)

struct order_facts {
    bool is_leader;
    int64_t since_ns;      // when the role began
    int missing_addresses; // runners of addresses that have not confirmed their start
    bool is_retained;      // the role has ended, but the lease is kept
    int active_services;   // other runners that have not confirmed their stop
    bool are_hooks_stopping;
};

// Whether the other runners and the `steady` hooks must not start yet.
static inline bool order_delays_start(const struct order_facts *facts, int64_t now_ns)
{
    return facts->is_leader && facts->missing_addresses > 0 &&
           now_ns < facts->since_ns + ADDRESS_WAIT_MAX_NS;
}

// Whether the addresses must stay. Without the lease they must not, since a successor may have
// them.
static inline bool order_delays_removal(const struct order_facts *facts)
{
    return !facts->is_leader && facts->is_retained &&
           (facts->active_services > 0 || facts->are_hooks_stopping);
}

#endif
