// SPDX-License-Identifier: MIT
// Sends history (`hist`) messages, which tell other nodes the turn order. They are sent when a node
// joins (rule J1), when a network partition heals (rule F3), and when this node wins against a
// simultaneous turn announcement (rule F2). The group sends at most one about the same leader in
// twice the maximum latency, except that replies to joining nodes may be one latency apart.
#ifndef CORE_ELECTION_HISTORY_H
#define CORE_ELECTION_HISTORY_H

#include "core/base/engine_state.h"

void history_init(struct engine *e);

// Schedules a history message that tells a newcomer the turn order (rule J1). `position`, this
// node's place in that order, sets the delay.
void history_schedule_for_newcomer(struct engine *e, int position);

void history_schedule_after_merge(struct engine *e, const struct ring *ring,
                                  const struct stored_value *value);
void history_send_now(struct engine *e, struct effects *fx);

// Notes another node's history message, which may make this node's scheduled one unnecessary.
void history_received(struct engine *e, const struct message *m);

void history_cancel(struct engine *e);

// Sends the scheduled history message if it is due.
void history_send_due(struct engine *e, struct effects *fx);

#endif
