// SPDX-License-Identifier: MIT
// The settled roster (S1): views of who is there, numbered, published by the holder.
#ifndef CORE_ROSTER_H
#define CORE_ROSTER_H

#include "state.h"

void roster_init(struct engine *e);
void roster_heard(struct engine *e, const struct message *m, struct effects *fx);
void roster_word_heard(struct engine *e, const struct message *m); // an `init` or a `vers`
void roster_drained(struct engine *e);                             // S4: fewer are waited for
void roster_spoke(struct engine *e, struct effects *fx);           // this node's turn has begun
void roster_due(struct engine *e, struct effects *fx);             // a timer: to publish
void roster_answer_due(struct engine *e, struct effects *fx);      // a timer: to tell a higher view

#endif
