// SPDX-License-Identifier: MIT
// The minimum wait (hold-off) before this node may send a beacon (rule W1). Delays that depend on
// the current turn are in order.h (rule D1) and handover.h (rule H2).
#ifndef CORE_ELECTION_HOLDOFF_H
#define CORE_ELECTION_HOLDOFF_H

#include "conflict.h"

void holdoff_init(struct engine *e);

// Notes that this node has joined and starts listening before it sends (rule J1).
void holdoff_start(struct engine *e);

void holdoff_note_beacon(struct engine *e, const struct received_turn *h);

// Whether the current leader is unchallenged: no other node has announced a turn since two maximum
// latencies before the leader did (rule H2).
bool holdoff_only_head_sent(const struct engine *e);
int64_t holdoff_end_ns(const struct engine *e);

#endif
