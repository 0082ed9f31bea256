// SPDX-License-Identifier: MIT
// Sends `hist` messages, which carry the ring: to a newcomer (J1), to the other side of a healed
// partition (F3), and after winning a collision (F2). The group sends at most one hist about a head
// in 2 gap; answers to newcomers are limited to one per gap.
#ifndef CORE_ELECTION_HISTORY_H
#define CORE_ELECTION_HISTORY_H

#include "core/base/engine_state.h"

void history_init(struct engine *e);

// J1: schedules a hist of the current ring. `position`, this node's position on the ring, sets the
// delay.
void history_schedule_for_newcomer(struct engine *e, int position);

void history_schedule_after_merge(struct engine *e, const struct ring *ring,
                                  const struct stored_value *value);
void history_send_now(struct engine *e, struct effects *fx);

// Notes another node's hist, which may make the scheduled hist unnecessary.
void history_received(struct engine *e, const struct message *m);

void history_cancel(struct engine *e);

// Sends the scheduled hist if it is due.
void history_send_due(struct engine *e, struct effects *fx);

#endif
