// SPDX-License-Identifier: MIT
// The hold-off before this node may send a beacon (W1). Delays that depend on the head's turn are
// in order.h (D1) and handover.h (H2).
#ifndef CORE_WAIT_H
#define CORE_WAIT_H

#include "conflict.h"

void wait_init(struct engine *e);

// J1: notes that this node starts listening.
void wait_came(struct engine *e);

void wait_heard(struct engine *e, const struct heard *h);

// H2: whether only the head has sent beacons since 2 gap before the head's beacon.
bool wait_heard_alone(const struct engine *e);
int64_t wait_end_ns(const struct engine *e);

#endif
