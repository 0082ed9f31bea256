// SPDX-License-Identifier: MIT
// Timers for publishing the current member list and for answering an outdated list (rule S1).
#ifndef CORE_MEMBERSHIP_VIEW_TIMER_H
#define CORE_MEMBERSHIP_VIEW_TIMER_H

#include "core/base/engine_state.h"

void view_timer_init(struct engine *e);

// Schedules a publication, at most one per gap (the maximum latency), if this node holds the turn.
void view_timer_publish_soon(struct engine *e);

// Sets the publication time; NEVER cancels the publication.
void view_timer_publish_at(struct engine *e, int64_t at_ns);

// Schedules an immediate publication when a turn begins or is renewed.
void view_timer_tagged(struct engine *e);

// Cancels the publication when this node has no turn.
void view_timer_untagged(struct engine *e);

// Schedules sending the current member list to a node that sent an outdated one. The delay differs
// per node, and the rate is limited to one per two maximum latencies.
void view_timer_schedule_response(struct engine *e);

// Cancels the answer, as when another node has sent the current member list.
void view_timer_cancel_response(struct engine *e);

// Notes that the member list has been sent.
void view_timer_sent(struct engine *e);

#endif
