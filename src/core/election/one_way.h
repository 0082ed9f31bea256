// SPDX-License-Identifier: MIT
// One-way nodes: the tests for a node that sends but does not receive (rule F6). Each function
// judges the sender of a beacon that has just arrived, before beacon_recv.c records that beacon.
#ifndef CORE_ELECTION_ONE_WAY_H
#define CORE_ELECTION_ONE_WAY_H

#include "core/base/engine_state.h"

// Whether the beacon comes so soon after the sender's previous one that it looks like the renewal
// of a node that is alone (rule D2).
bool one_way_beacon_is_early(const struct engine *e, const struct node *sender);

// Whether the beacon, which must be early and lone, proves that its sender is one-way.
bool one_way_is_proven(const struct engine *e, const struct node *sender);

// Whether the sender is known to be one-way, and its beacon, which must be lone, shows no recovery.
bool one_way_persists(const struct engine *e, const struct node *sender);

#endif
