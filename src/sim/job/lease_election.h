// SPDX-License-Identifier: MIT
// Elects a fleet's leader with the engine's lease, in a simulated world.
#ifndef SIM_JOB_LEASE_ELECTION_H
#define SIM_JOB_LEASE_ELECTION_H

#include "job_election.h"
#include "sim/world/world.h"

#include <stdio.h>

// Creates a world with a node for each of the `hosts` preferences. Its `watch` is still called.
// With acknowledgements, the latency must be constant, because a broker keeps packets in order.
// `trace` may be NULL.
struct job_election *lease_election_new(const struct world_config *config,
                                        const struct preference *preferences, int hosts,
                                        FILE *trace);

struct world *lease_election_world(const struct job_election *election);

#endif
