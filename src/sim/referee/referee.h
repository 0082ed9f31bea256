// SPDX-License-Identifier: MIT
// Checks the invariants of PROTOCOL.md as a black box: from the events and messages of the nodes,
// never from engine internals. An "island" is a network partition. Each enumerator below describes
// a violation.
#ifndef SIM_REFEREE_REFEREE_H
#define SIM_REFEREE_REFEREE_H

#include "sim/world/world.h"

enum invariant {
    INVARIANT_I1,  // two nodes of one partition are tagged
    INVARIANT_I2,  // no node was tagged for too long
    INVARIANT_I3,  // more than one beacon per slot in a stable group
    INVARIANT_I4,  // merged partitions do not form one ring in time
    INVARIANT_I5,  // tag and untag do not alternate, an event repeats, or an unready node leads
    INVARIANT_I6,  // a frozen or cut-off node did not step down first, or in time
    INVARIANT_I7,  // the node table or a ring is out of bounds
    INVARIANT_I8,  // with message loss: two nodes are tagged for more than a cycle
    INVARIANT_I10, // two nodes have the same index
    INVARIANT_I11, // a node waits too long for its turn
    INVARIANT_I12, // a node waits too long for its index
    INVARIANT_I13, // index 1 is taken from an eligible node, or kept by an ineligible node
    INVARIANT_I14, // an index is assigned before earlier owners have drained or timed out
    INVARIANT_I15, // no successor in time after the leader died or ended its turn
    INVARIANT_I16, // a newcomer changes the group's parameters, or parameters do not converge
    INVARIANT_I17, // two steady leaders in one partition
    INVARIANT_I18, // no leader after many nodes started at once on a slow broker
    INVARIANT_I19, // no steady leader for too long
    INVARIANT_I20, // a steady leader's epoch does not exceed all earlier epochs
    INVARIANTS
};

const char *invariant_name(enum invariant invariant); // e.g. "I1"

struct referee_config {
    struct params params; // with the largest cycle, gap and ring of the run
    int64_t latency_max_ns;
    int64_t late_ns; // maximum timer delay
    int64_t lease_ns;
    int64_t steady_lease_ns; // L1; 0 selects the shortest lease
    bool has_roster;         // I10
    bool has_presence;       // presence notifications arrive in time
    int64_t settle_ns;       // S1; 0 derives the time from the parameters
    int64_t drain_ns;        // S4
    uint32_t capacity;
    enum takeover takeover; // I15 applies only to TAKEOVER_AT_ONCE
    bool is_crowded;        // I18: all nodes start at once on a slow broker
    bool lossy;             // loss, or latency above gap: checks I8 instead of I1 to I4 and I11
    unsigned waived;        // bit mask of invariants to skip
    // I17: for how many turns two leaders are tolerated because nodes receive different
    // information. 0 tolerates no overlap.
    int tolerated_overlap_turns;
};

struct violation {
    enum invariant invariant;
    int64_t at_ns;
    char text[256];
};

struct referee;

struct referee *referee_new(const struct world *world, const struct referee_config *config);
void referee_free(struct referee *referee);

void referee_observe(struct referee *referee, const struct world_event *world_event);
// Checks the invariants that the passage of time alone can violate. Call at the end of a run and
// before reading the violations.
void referee_check_deadlines(struct referee *referee, int64_t now_ns);

uint64_t referee_violations(const struct referee *referee);
const struct violation *referee_first(const struct referee *referee); // or NULL
// The same queries for a single invariant.
uint64_t referee_violations_of(const struct referee *referee, enum invariant invariant);
const struct violation *referee_first_of(const struct referee *referee, enum invariant invariant);

#endif
