// SPDX-License-Identifier: MIT
// Writes a register's pending state topics in batches (rules R10 and R12).
#ifndef PRESENCE_STATE_TOPICS_H
#define PRESENCE_STATE_TOPICS_H

#include "register.h"

// Marks all state topics as pending. Call it for a new connection, since the broker may have lost
// any of them.
void state_topics_repeat_all(struct name_register *names, int64_t now_ns);

// Rule R6: holds back the repeats of a state topic whose row may be outdated, or ends that hold. A
// change of the row is written even during a hold.
void state_topics_hold(struct name_register *names, struct register_entry *entry, bool holds);

// Holds back the state topics of members that may be outdated. `may_return` says that the last
// interruption ended less than state_topics_return_ns() ago.
void state_topics_hold_members(struct name_register *members, bool may_return, bool has_topic);

// Returns how long a repeated `offline` waits after an interruption, so that a name which has
// returned meanwhile is heard before subscribers are alarmed.
int64_t state_topics_return_ns(int64_t leave_after_ns);

// These end the open batch, and begin the next if it is due. Call them only while the broker has
// answered everything.
void state_topics_settle(struct name_register *names, int64_t now_ns);
void state_topics_write(struct name_register *names, int64_t now_ns);
int64_t state_topics_deadline(const struct name_register *names);

// Writes a whole batch without the limit for each 20 ms, because a stopping agent has no later one.
void state_topics_write_last(struct name_register *names, int64_t now_ns);

// Notes that the broker has refused the entry's state topic, which stays pending.
void state_topics_refuse(struct name_register *names, struct register_entry *entry, int64_t now_ns);

// Forgets this agent's failures, because another agent writes the state topics now.
void state_topics_hand_over(struct name_register *names);

bool state_topics_are_stuck(const struct name_register *names, int64_t now_ns);

#endif
