// SPDX-License-Identifier: MIT
// Tells the application whenever the expiry time of its leadership turn changes. The engine reports
// only the planned end, but the turn expires earlier if no packet is acknowledged for one keepalive
// interval (PROTOCOL.md J3).
#ifndef LIB_GROUP_TURN_REPORT_H
#define LIB_GROUP_TURN_REPORT_H

#include "events.h"

// This node's leadership turn, as last reported to the application. All zero if it does not lead.
struct turn_report {
    uint64_t slot;
    int64_t until_ns, ends_ns;
};

// Updates `report` from an engine event that starts, renews or ends this node's turn.
void turn_report_event(struct turn_report *report, const struct event_listener *to,
                       const struct event *event);

// Emits a `renew` event with the reason "until" if the turn's expiry time has changed. Call after
// each engine step.
void turn_report_update(struct turn_report *report, const struct event_listener *to);

#endif
