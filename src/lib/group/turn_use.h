// SPDX-License-Identifier: MIT
// Whether this node has a use for the turn. A node that has one announces that, and an agent that
// can spare its turns then withholds its value (rule S10).
#ifndef LIB_GROUP_TURN_USE_H
#define LIB_GROUP_TURN_USE_H

#include "core/engine.h"
#include "lib/private/agent_calls.h"

struct actor;

struct turn_use {
    enum turn_need need; // as set; a call of actor_may_act() for the turn overrides it
    bool is_unhealthy;   // as set by actor_set_healthy()
    bool withholds;      // the engine is unhealthy for that reason
    bool has_withheld;
    bool saw_other_holder; // another node's turn has begun in the last step
    int64_t vacant_ns;     // when a turn last had no holder, or 0
    int64_t overdue_ns;    // when the next turn counts as having none
    int64_t return_ns;     // when this node stops withholding; valid while it withholds
};

// Sets the default: a program of the full API may follow the turn by its events.
void turn_use_init(struct actor *actor);

// Takes note of an EVENT_SLOT.
void turn_use_note_slot(struct actor *actor, const struct event *slot, int64_t now_ns);

// Applies the rule after a step of the engine, and keeps the presence record up to date. Returns
// whether turn_use_health() has changed.
bool turn_use_review(struct actor *actor, int64_t now_ns);

// Returns the input that makes the engine offer or withhold its value.
struct input turn_use_health(const struct turn_use *use, int64_t now_ns);

// Returns when turn_use_review() must run without any other input, or NEVER.
int64_t turn_use_deadline_ns(const struct turn_use *use);

#endif
