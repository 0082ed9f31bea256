// SPDX-License-Identifier: MIT
// Emits a `renew` event when the time until which this node may act as turn holder changes.
#include "turn_report.h"

void turn_report_event(struct turn_report *report, const struct event_listener *to,
                       const struct event *event)
{
    if (event->type == EVENT_TAG || event->type == EVENT_RENEW) {
        *report = (struct turn_report){event->slot, events_turn_until_ns(to, event->until_ns),
                                       event->until_ns};
    } else if (event->type == EVENT_UNTAG || event->type == EVENT_DETAG) {
        *report = (struct turn_report){0};
    }
}

void turn_report_update(struct turn_report *report, const struct event_listener *to)
{
    if (report->ends_ns == 0) {
        return;
    }
    int64_t until_ns = atomic_load_explicit(&to->until_ns[0], memory_order_relaxed);
    if (until_ns == 0 || until_ns == report->until_ns) {
        return;
    }
    if (until_ns < report->until_ns) {
        report->ends_ns = until_ns; // the turn was shortened, so it now ends earlier
    }
    report->until_ns = until_ns;
    events_emit_other(to, &(struct actor_event){.type = ACTOR_EVENT_RENEW,
                                                .slot = report->slot,
                                                .until_ns = until_ns,
                                                .ends_ns = report->ends_ns,
                                                .again = true,
                                                .value = "null",
                                                .reason = "until"});
}
