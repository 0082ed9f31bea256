// SPDX-License-Identifier: MIT
// The hold-off before this node may send a beacon (W1). Delays that depend on the head's turn are
// in order.h (D1) and handover.h (H2).
#ifndef CORE_ELECTION_HOLDOFF_H
#define CORE_ELECTION_HOLDOFF_H

#include "conflict.h"

void holdoff_init(struct engine *e);

// J1: notes that this node starts listening.
void holdoff_start(struct engine *e);

void holdoff_note_beacon(struct engine *e, const struct received_turn *h);

// H2: whether only the head has sent beacons since 2 gap before the head's beacon.
bool holdoff_only_head_sent(const struct engine *e);
int64_t holdoff_end_ns(const struct engine *e);

#endif
