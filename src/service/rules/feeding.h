// SPDX-License-Identifier: MIT
// Decides whether a host's watchdog is fed (rule L12). Reads no clock.
#ifndef SERVICE_RULES_FEEDING_H
#define SERVICE_RULES_FEEDING_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

// What the feeder knows about one service.
struct feeding_facts {
    atomic_bool is_active;    // from before the first start until all stops are confirmed
    atomic_bool is_stuck;     // see sequence_find_stuck()
    _Atomic int64_t until_ns; // the end of the lease
};

// Of the decisions for a host's services, the last in this list applies.
enum feeding {
    FEEDING_DISARM,
    FEEDING_FEED, // arm the device, if necessary
    // The device is neither fed, opened nor closed, since each of these restarts its timer.
    FEEDING_STUCK,
    FEEDING_EXPIRED
};

enum feeding feeding_decide(const struct feeding_facts *facts, int64_t now_ns);

#endif
