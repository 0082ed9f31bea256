// SPDX-License-Identifier: MIT
// The guarantee of `hold` needs the same lease on all hosts. Each heartbeat shows the steady
// leader's, so a node with `hold` compares it with its own.
#ifndef LIB_GROUP_LEASE_COMPARISON_H
#define LIB_GROUP_LEASE_COMPARISON_H

#include "asyncactor/actor.h"
#include "core/engine.h"

struct lease_comparison {
    int64_t first_ns, last_ns; // of the heartbeats in a row that have had another lease; 0: none
    bool has_warned;
};

// Call when the engine has handled a heartbeat. Logs one warning if the leases keep differing.
void lease_comparison_heartbeat(struct actor *actor, const struct message *heartbeat);

#endif
