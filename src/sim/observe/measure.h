// SPDX-License-Identifier: MIT
// Statistics of simulation runs.
#ifndef SIM_OBSERVE_MEASURE_H
#define SIM_OBSERVE_MEASURE_H

#include "samples.h"
#include "sim/world/world.h"

struct run_stats {
    // Counted from when the rings were full. A slot has collided if it has more than one beacon.
    uint64_t slots, beacons, collided;
    double tagged_share[3]; // fraction of time since the first tag with 0, 1 or more tagged
    struct distribution first_tag_s; // from the first node's start
    uint64_t ring_full_slots;        // slots until all rings were full, worst run; 0 if never
    struct distribution takeover_s;  // from the leader's exit to the next tag
    double steady_share[3];          // like tagged_share, for the steady leader
    struct distribution first_steady_s, steady_takeover_s;
    struct distribution heal_s;    // from the end of a partition until there is one ring
    struct distribution settled_s; // from the last change until all nodes have an index
    struct distribution turns;     // per ready node
    double bytes_per_day;          // average sent per node
    uint64_t deliveries;
    double virtual_s;
};

struct measure;

struct measure *measure_new(void);
void measure_free(struct measure *measure);

// Delimit one run. The statistics accumulate over all runs.
void measure_begin(struct measure *measure, const struct world *world, const struct params *params);
void measure_end(struct measure *measure, int64_t now_ns);

void measure_observe(struct measure *measure, const struct world_event *world_event);
void measure_heal(struct measure *measure, int64_t now_ns); // a partition has healed

void measure_stats(struct measure *measure, struct run_stats *figures);

#endif
