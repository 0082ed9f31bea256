// SPDX-License-Identifier: MIT
// Computes the minimum time that this node must wait before it announces a turn as leader
// (rule W1). The delays that depend on the order of the candidates are in schedule.h (rule D1) and
// handover.h (rule H2).
#ifndef CORE_ELECTION_MINIMUM_WAITS_H
#define CORE_ELECTION_MINIMUM_WAITS_H

#include "collisions.h"

void minimum_waits_init(struct engine *e);

// Notes that this node has joined and starts listening before it sends (rule J1).
void minimum_waits_start(struct engine *e);

void minimum_waits_note_beacon(struct engine *e, const struct received_turn *h);

// Whether the current leader is uncontested: no other node has claimed leadership after it, or
// within twice the maximum latency before it (rule H2).
bool minimum_waits_only_head_sent(const struct engine *e);
int64_t minimum_waits_end_ns(const struct engine *e);

#endif
