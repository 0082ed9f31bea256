// SPDX-License-Identifier: MIT
// Checks the invariants of PROTOCOL.md as a black box: from the events and messages of the nodes,
// never from engine internals. In traces, an "island" is a network partition. Each enumerator below
// describes a violation.
#ifndef SIM_REFEREE_REFEREE_H
#define SIM_REFEREE_REFEREE_H

#include "sim/world/world.h"

enum invariant {
    INVARIANT_I1, // two nodes of one partition hold the turn
    INVARIANT_I2, // no node held the turn for longer than allowed
    INVARIANT_I3, // more than one beacon per turn in a stable group
    INVARIANT_I4, // merged partitions do not agree on one turn holder in time
    // The event sequence is invalid: turn starts and ends do not alternate, an event repeats, or a
    // node leads while not ready.
    INVARIANT_I5,
    INVARIANT_I6,  // a frozen or cut-off node did not step down first, or in time
    INVARIANT_I7,  // the node table or a list of rotating leaders exceeds its size limit
    INVARIANT_I8,  // with message loss: two nodes hold the turn for more than a cycle
    INVARIANT_I10, // two nodes have the same shard index
    INVARIANT_I11, // a node waits too long for its turn
    INVARIANT_I12, // a node waits too long for its shard index
    INVARIANT_I13, // shard index 1 changes owner, or fails to, against the nodes' preferences
    // A shard index is assigned before earlier owners have stopped their work or timed out.
    INVARIANT_I14,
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
    struct params params; // the largest value that each parameter takes during the run
    int64_t latency_max_ns;
    int64_t late_ns; // maximum timer delay
    int64_t lease_ns;
    int64_t steady_lease_ns; // the steady leader's lease; 0 selects the shortest (rule L1)
    // Nodes publish member lists, so shard indexes are checked for duplicates (invariant I10).
    bool has_roster;
    bool has_presence; // presence notifications arrive in time
    // How long membership must be stable before shard indexes are assigned; 0 derives it from the
    // parameters (rule S1).
    int64_t settle_ns;
    int64_t drain_ns; // how long members may take to stop their old work (rule S4)
    uint32_t capacity;
    // The deadline for a successor (invariant I15) is checked only with TAKEOVER_AT_ONCE.
    enum takeover takeover;
    bool is_crowded; // all nodes start at once on a slow broker (invariant I18)
    // Messages may be lost or exceed the maximum latency. Only a bound on overlapping turns
    // (invariant I8) is then checked, not the stricter invariants I1 to I4 and I11.
    bool lossy;
    unsigned waived; // bit mask of invariants to skip
    // For how many turns two steady leaders may overlap in runs where messages reach only some
    // nodes (invariant I17). 0 allows no overlap.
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
// the first violation, or NULL
const struct violation *referee_first(const struct referee *referee);
// Like referee_violations() and referee_first(), but for a single invariant.
uint64_t referee_violations_of(const struct referee *referee, enum invariant invariant);
const struct violation *referee_first_of(const struct referee *referee, enum invariant invariant);

#endif
