// SPDX-License-Identifier: MIT
// Reports each change of the turn's `until`. The core reports only the planned end of a turn, but
// the turn is safe for no longer than a keepalive after the last acknowledgement (PROTOCOL.md J3).
#ifndef LIB_GROUP_TURN_REPORT_H
#define LIB_GROUP_TURN_REPORT_H

#include "events.h"

// The turn as last reported. All zero while this node has no turn.
struct turn_report {
    uint64_t slot;
    int64_t until_ns, ends_ns;
};

// Records an event of the core that is about to be delivered.
void turn_report_event(struct turn_report *report, const struct event_listener *to,
                       const struct event *event);

// Delivers a `renew` with the reason "until" if `until` has moved. Must follow each step.
void turn_report_update(struct turn_report *report, const struct event_listener *to);

#endif
