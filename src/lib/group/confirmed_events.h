// SPDX-License-Identifier: MIT
// Replaces the engine's prompt joins and leaves by those that the register confirms. This drives
// the agent's state machine, presence/members/member_register.c, without a topic and without a
// file.
#ifndef LIB_GROUP_CONFIRMED_EVENTS_H
#define LIB_GROUP_CONFIRMED_EVENTS_H

#include "group.h"

// Returns NULL if memory runs out.
struct confirmed_events *confirmed_events_new(struct actor *actor, int64_t leave_after_ns);
void confirmed_events_free(struct confirmed_events *self);

// Takes the engine's EVENT_JOIN or EVENT_LEAVE. May deliver events to the application.
void confirmed_events_take(struct confirmed_events *self, const struct event *event);

// Call this when a node's announcement has changed.
void confirmed_events_peer_changed(struct confirmed_events *self, const char *name);

// Call this when the link goes up or down, before the engine learns of that.
void confirmed_events_link_changed(struct confirmed_events *self, bool is_up);

// Returns when to call confirmed_events_run(), which delivers the leaves that are due.
int64_t confirmed_events_deadline_ns(const struct confirmed_events *self);
void confirmed_events_run(struct confirmed_events *self);

#endif
