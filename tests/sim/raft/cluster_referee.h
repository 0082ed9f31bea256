// SPDX-License-Identifier: MIT
// Checks the invariants of doc/protocol/strict.md against the events of a simulated strict group.
#ifndef TESTS_RAFT_CLUSTER_REFEREE_H
#define TESTS_RAFT_CLUSTER_REFEREE_H

#include "cluster.h"

enum raft_invariant {
    RA0,  // no member halts on a conflict with its committed entries
    RA1,  // at most one leader per term
    RA2,  // logs that share an entry are identical up to that entry
    RA3,  // a leader has every entry committed in earlier terms
    RA4,  // members apply the same entries and reach the same state, also via snapshots
    RA5,  // one vote per term, also across restarts
    RA7,  // calls and reads observe every operation that completed before they began
    RA8,  // at most one member is tagged at a time
    RA12, // a stable leader emerges soon after the last fault
    RA13, // no change leaves a majority that needs a voter which failed more than T ago
    RAFT_INVARIANTS,
};

struct cluster_referee;

struct cluster_referee *cluster_referee_new(void);
void cluster_referee_free(struct cluster_referee *referee);
void cluster_referee_observe(struct cluster_referee *referee, const struct cluster *cluster,
                             const struct cluster_event *what);
void cluster_referee_add_violation(struct cluster_referee *referee, const struct cluster *cluster,
                                   enum raft_invariant ruling, const char *why);

// Returns a description of the first violation, or NULL if there was none. Sets *ruling to the
// violated rule and *at_ns to the true time of the violation.
const char *cluster_referee_first_violation(const struct cluster_referee *referee,
                                            enum raft_invariant *ruling, int64_t *at_ns);
const char *raft_invariant_name(enum raft_invariant ruling);

#endif
