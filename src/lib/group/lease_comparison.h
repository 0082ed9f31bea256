// SPDX-License-Identifier: MIT
// The guarantee needs the same lease on all hosts of a job, because a will clears the record that
// states a longer one (rule L1). Each heartbeat shows the steady leader's lease, so a node that has
// asked for the role compares it with its own.
#ifndef LIB_GROUP_LEASE_COMPARISON_H
#define LIB_GROUP_LEASE_COMPARISON_H

#include "asyncactor/actor.h"
#include "core/engine.h"

struct lease_comparison {
    int64_t first_ns, last_ns; // of the heartbeats in a row that have had another lease; 0: none
    int64_t leader_ns;         // their lease, once the difference has lasted; otherwise 0
    bool has_warned;
};

// Call when the engine has handled a heartbeat. Logs one warning if the leases keep differing.
void lease_comparison_heartbeat(struct actor *actor, const struct message *heartbeat);

// Returns the result of actor_unequal_lease().
int64_t lease_comparison_unequal_ns(const struct actor *actor);

#endif
