// SPDX-License-Identifier: MIT
// Writes the state topics that a register owes, in batches (rules R10 and R12).
#ifndef PRESENCE_STATE_TOPICS_H
#define PRESENCE_STATE_TOPICS_H

#include "register.h"

// A connection has come up, so the broker may have lost any state topic.
void state_topics_repeat_all(struct name_register *names, int64_t now_ns);

// Rule R6: a row that may be outdated is not repeated until its hold ends. Changes are written.
void state_topics_hold(struct name_register *names, struct register_entry *entry, bool holds);

// `may_return`: offline members have not had state_topics_return_ns() since the last interruption.
void state_topics_hold_members(struct name_register *members, bool may_return, bool has_topic);

// The time in which a name that has returned during an outage can show itself, before a repeated
// `offline` alarms the subscribers.
int64_t state_topics_return_ns(int64_t leave_after_ns);

// Ends the open batch, and begins the next if it is due. Call these only while the broker has
// answered everything.
void state_topics_settle(struct name_register *names, int64_t now_ns);
void state_topics_write(struct name_register *names, int64_t now_ns);
int64_t state_topics_deadline(const struct name_register *names);

void state_topics_refuse(struct name_register *names, struct register_entry *entry, int64_t now_ns);

// Another agent keeps the state topics now, so this one's failures no longer matter.
void state_topics_hand_over(struct name_register *names);

bool state_topics_are_stuck(const struct name_register *names, int64_t now_ns);

#endif
