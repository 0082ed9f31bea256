// SPDX-License-Identifier: MIT
// Elects a fleet's leader with Raft and raft/leadership.h, in a simulated strict group.
#ifndef TESTS_RAFT_CLUSTER_ELECTION_H
#define TESTS_RAFT_CLUSTER_ELECTION_H

#include "cluster.h"
#include "sim/job/job_election.h"

#include <stdio.h>

// The leader appends an entry every `call_ns`, so that logs differ; 0: never. `trace` may be NULL.
struct job_election *cluster_election_new(const struct cluster_config *config, int64_t call_ns,
                                          FILE *trace);

#endif
