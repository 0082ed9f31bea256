// SPDX-License-Identifier: MIT
// Emits an event whenever the expiry time of this node's turn changes. The engine reports only the
// planned end, but the turn expires earlier if no packet is acknowledged for one keepalive
// (rule J3).
#ifndef LIB_GROUP_TURN_REPORT_H
#define LIB_GROUP_TURN_REPORT_H

#include "events.h"

// This node's current turn, as last reported to the application. All zero if the node does not hold
// the turn.
struct turn_report {
    uint64_t slot;
    int64_t until_ns, ends_ns;
};

// Updates `report` from an event that starts, renews or ends this node's turn.
void turn_report_event(struct turn_report *report, const struct event_listener *to,
                       const struct event *event);

// Emits a `renew` event with the reason "until" if the expiry time of this node's turn has changed.
// Call each time the election engine has processed an input.
void turn_report_update(struct turn_report *report, const struct event_listener *to);

#endif
