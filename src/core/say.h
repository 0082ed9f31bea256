// SPDX-License-Identifier: MIT
// Words of this node about itself: `vers`, and when it is said (M1, V1).
#ifndef CORE_SAY_H
#define CORE_SAY_H

#include "state.h"

void say_init(struct engine *e);
void say_vers(struct engine *e, struct effects *fx); // with it all that waited to be said is said
// J2: good-bye. With `heir`, who inherits the turn (H2).
void say_leave(struct engine *e, struct name heir, struct effects *fx);
void say_heir(struct engine *e, struct name heir, struct effects *fx); // H2
// W2: with a beacon that follows the head before its time.
void say_follows(struct engine *e, struct effects *fx);

// O2: says as soon as possible that this node is the steady leader no longer.
void say_resigns(struct engine *e);
void say_ask(struct engine *e, struct effects *fx); // J1: whether there are Python nodes

// V1: answers older parameters at this time, or sooner if that is asked already.
void say_vers_at(struct engine *e, int64_t at_ns);
void say_vers_not(struct engine *e); // another has answered

// M1: introductions. Before the next beacon or answer; by a node that will not have a turn, and by
// one that listens as well, within a gap.
void say_who_to_newcomer(struct engine *e);
void say_who_soon(struct engine *e); // by chance (M5)
// To those who may never have heard of this node, or have forgotten it: within a gap, at most once
// in 2 gap.
void say_who_again(struct engine *e);

// Plans an introduction after a view that leaves this node out, at most once in 2 gap. The delay
// grows with the number of nodes that are left out (M5).
void say_who_left_out(struct engine *e);
// The head goes on before anybody's time, and would do so for ever (D2).
void say_who_to_lone_head(struct engine *e);

void say_nothing(struct engine *e);                 // what waits to be said is dropped
void say_due(struct engine *e, struct effects *fx); // a timer
int64_t say_due_ns(const struct engine *e);

#endif
