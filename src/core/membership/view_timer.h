// SPDX-License-Identifier: MIT
// Timers for publishing the current view and for answering a lower view (S1).
#ifndef CORE_PUBLISH_H
#define CORE_PUBLISH_H

#include "core/base/engine_state.h"

void publish_init(struct engine *e);

// Schedules a publication, at most one per gap, if this node holds the tag.
void publish_soon(struct engine *e);

// Sets the publication time; NEVER cancels the publication.
void publish_at(struct engine *e, int64_t at_ns);

// Schedules an immediate publication when a tag begins or is renewed.
void publish_tagged(struct engine *e);

// Cancels the publication when this node has no tag.
void publish_untagged(struct engine *e);

// Schedules the answer to a lower view: staggered by ring position, at most once in 2 gap.
void publish_answer(struct engine *e);

// Cancels the answer, as when another node has sent the current view.
void publish_drop_answer(struct engine *e);

// Notes that the view has been sent.
void publish_sent(struct engine *e);

#endif
