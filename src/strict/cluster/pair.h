// SPDX-License-Identifier: MIT
// Recovers a cluster of two voters after one of them has restarted without its store (rule
// Q24). The other cannot commit a membership change alone, but it has every committed entry.
#ifndef STRICT_CLUSTER_PAIR_H
#define STRICT_CLUSTER_PAIR_H

#include "discovery.h"

struct pair {
    uint64_t successor; // the new id of the other voter; 0: it has not restarted
    int64_t due_ns;     // when to start the new cluster
};

// Starts a new cluster with the restarted partner when that is due. Returns the partner if it did.
const struct neighbour *pair_poll(struct pair *pair, struct replica *replica,
                                  const struct neighbours *others, int64_t now_ns);

#endif
