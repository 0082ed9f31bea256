// SPDX-License-Identifier: MIT
// Statistics of simulation runs.
#ifndef SIM_OBSERVE_MEASURE_H
#define SIM_OBSERVE_MEASURE_H

#include "samples.h"
#include "sim/world/world.h"

struct run_stats {
    // The numbers of leadership turns, of broadcasts that claim a turn, and of turns that were
    // claimed more than once. Counting starts once every node knows the whole ring.
    uint64_t slots, beacons, collided;
    // Fractions of the time with zero, one and several turn holders, counted from the first leader.
    double tagged_share[3];
    struct distribution first_tag_s; // time from the first node's start to the first leader
    // Number of leadership turns until every node knew the full leader rotation, in the slowest
    // run; 0 if some run never got there.
    uint64_t ring_full_slots;
    struct distribution takeover_s; // time from the leader's exit until the next node leads
    // Fractions of the time with zero, one and several steady leaders.
    double steady_share[3];
    struct distribution first_steady_s, steady_takeover_s;
    // Time from the end of a network partition until all nodes agree on the leader.
    struct distribution heal_s;
    // time from a membership change until all nodes have a shard index
    struct distribution settled_s;
    struct distribution turns; // how many turns as leader each eligible node got
    double bytes_per_day;      // average number of bytes that a node sends per day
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
void measure_heal(struct measure *measure, int64_t now_ns); // call when a network partition ends

void measure_stats(struct measure *measure, struct run_stats *figures);

#endif
