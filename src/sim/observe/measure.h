// SPDX-License-Identifier: MIT
// Statistics of simulation runs.
#ifndef SIM_OBSERVE_MEASURE_H
#define SIM_OBSERVE_MEASURE_H

#include "samples.h"
#include "sim/world/world.h"

struct run_stats {
    // Counts of turns, beacons, and turns with more than one beacon. Counting starts once the turn
    // order has reached its full size.
    uint64_t slots, beacons, collided;
    // Fraction of time with zero, one and several turn holders, after the first turn.
    double tagged_share[3];
    struct distribution first_tag_s; // time from the first node's start to the first turn
    // Number of turns until every node's list of rotating leaders was full, in the worst run; 0 if
    // never.
    uint64_t ring_full_slots;
    struct distribution takeover_s; // time from a turn holder's exit to the next turn
    double steady_share[3];         // fraction of time with zero, one and several steady leaders
    struct distribution first_steady_s, steady_takeover_s;
    // Time from the end of a partition until all agree on the turn holder.
    struct distribution heal_s;
    // time from a membership change until all nodes have a shard index
    struct distribution settled_s;
    struct distribution turns; // number of turns that each ready node got
    double bytes_per_day;      // average sent per node
    uint64_t deliveries;
    double virtual_s;
};

struct measure;

struct measure *measure_new(void);
void measure_free(struct measure *measure);

// These functions mark the start and the end of one run. The statistics accumulate over all runs.
void measure_begin(struct measure *measure, const struct world *world, const struct params *params);
void measure_end(struct measure *measure, int64_t now_ns);

void measure_observe(struct measure *measure, const struct world_event *world_event);
void measure_heal(struct measure *measure, int64_t now_ns); // a partition has healed

void measure_stats(struct measure *measure, struct run_stats *figures);

#endif
