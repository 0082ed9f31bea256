// SPDX-License-Identifier: MIT
// Sends `hist` messages, which carry the ring: to a newcomer (J1), to the other side of a healed
// partition (F3), and after winning a collision (F2). The group sends at most one hist about a head
// in 2 gap; answers to newcomers are limited to one per gap.
#ifndef CORE_ANSWER_H
#define CORE_ANSWER_H

#include "core/base/engine_state.h"

void answer_init(struct engine *e);

// J1: schedules a hist of the current ring. `place`, this node's position on the ring, sets the
// delay.
void answer_newcomer(struct engine *e, int place);

void answer_islands(struct engine *e, const struct ring *ring, const struct stored_value *value);
void answer_at_once(struct engine *e, struct effects *fx);

// Notes another node's hist, which may make the scheduled hist unnecessary.
void answer_heard(struct engine *e, const struct message *m);

void answer_drop(struct engine *e);

// Sends the scheduled hist if it is due.
void answer_due(struct engine *e, struct effects *fx);

#endif
