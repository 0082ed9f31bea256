// SPDX-License-Identifier: MIT
// Timers for publishing the current member list and for responding to an outdated list (rule S1).
#ifndef CORE_MEMBERSHIP_VIEW_TIMER_H
#define CORE_MEMBERSHIP_VIEW_TIMER_H

#include "core/base/engine_state.h"

void view_timer_init(struct engine *e);

// Schedules sending the member list if this node holds the turn. Consecutive lists are at least one
// gap apart.
void view_timer_publish_soon(struct engine *e);

// Sets when the member list is next sent; NEVER cancels the sending.
void view_timer_publish_at(struct engine *e, int64_t at_ns);

// Schedules sending the member list at once. Call when this node begins to hold the turn, or renews
// it.
void view_timer_tagged(struct engine *e);

// Cancels sending the member list. Call when this node no longer holds the turn.
void view_timer_untagged(struct engine *e);

// Schedules sending the current member list in response to an outdated one. Each node uses a
// different delay, and responds at most once in two gaps.
void view_timer_schedule_response(struct engine *e);

// Cancels the scheduled response to an outdated member list, for example because another node has
// already responded.
void view_timer_cancel_response(struct engine *e);

// Notes that the member list has been sent.
void view_timer_sent(struct engine *e);

#endif
