// SPDX-License-Identifier: MIT
// Timers for publishing the current view and for answering a lower view (S1).
#ifndef CORE_MEMBERSHIP_VIEW_TIMER_H
#define CORE_MEMBERSHIP_VIEW_TIMER_H

#include "core/base/engine_state.h"

void view_timer_init(struct engine *e);

// Schedules a publication, at most one per gap, if this node holds the tag.
void view_timer_publish_soon(struct engine *e);

// Sets the publication time; NEVER cancels the publication.
void view_timer_publish_at(struct engine *e, int64_t at_ns);

// Schedules an immediate publication when a tag begins or is renewed.
void view_timer_tagged(struct engine *e);

// Cancels the publication when this node has no tag.
void view_timer_untagged(struct engine *e);

// Schedules the answer to a lower view: staggered by ring position, at most once in 2 gap.
void view_timer_schedule_response(struct engine *e);

// Cancels the answer, as when another node has sent the current view.
void view_timer_cancel_response(struct engine *e);

// Notes that the view has been sent.
void view_timer_sent(struct engine *e);

#endif
