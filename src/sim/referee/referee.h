// SPDX-License-Identifier: MIT
// Checks the invariants of doc/protocol, using only the events and messages of the nodes and never
// their internal state. The comment on each enumerator below describes a violation of that
// invariant. Trace files call a network partition an "island".
#ifndef SIM_REFEREE_REFEREE_H
#define SIM_REFEREE_REFEREE_H

#include "sim/world/world.h"

enum invariant {
    INVARIANT_I1, // two nodes in one network partition are the turn holder at once
    INVARIANT_I2, // the group has had no turn holder for longer than allowed
    INVARIANT_I3, // several nodes claim the same leadership turn although the group is stable
    INVARIANT_I4, // after a network partition ends, the nodes do not agree on a leader in time
    // A node's events are inconsistent: the starts and ends of its leadership do not alternate, an
    // event is repeated, or the node leads although it is not eligible.
    INVARIANT_I5,
    // A leader that was frozen or cut off from the network steps down too late, or reports another
    // event first.
    INVARIANT_I6,
    INVARIANT_I7,  // the node table or a ring exceeds its size limit
    INVARIANT_I8,  // on a lossy network, two nodes are both leader for longer than one turn
    INVARIANT_I10, // two nodes have the same shard index
    INVARIANT_I11, // a node waits too long for its turn as leader
    INVARIANT_I12, // a node waits too long for its shard index
    // The wrong node is first in the member list: the first node was replaced without a reason, or
    // contradicts the nodes' configured priorities.
    INVARIANT_I13,
    // A shard index is assigned before earlier owners have stopped their work or timed out.
    INVARIANT_I14,
    INVARIANT_I15, // no successor in time after the leader died or ended its turn
    // A newly started node overrides the group's parameters, or the nodes fail to agree on them.
    INVARIANT_I16,
    INVARIANT_I17, // two steady leaders in one network partition
    INVARIANT_I18, // no leader after many nodes started at once on a slow broker
    INVARIANT_I19, // the group has had no steady leader for too long
    // A new steady leader's epoch (fencing token) is not higher than all earlier ones.
    INVARIANT_I20,
    INVARIANT_I24, // the fault of one member has ended the role of a healthy steady leader
    INVARIANT_I25, // a steady leader that cannot send keeps its role beside its successor
    INVARIANTS
};

const char *invariant_name(enum invariant invariant); // e.g. "I1"

struct referee_config {
    struct params params; // the largest value that each parameter takes during the run
    int64_t latency_max_ns;
    int64_t late_ns; // the most by which a node's timer may fire late
    int64_t keepalive_ns;
    // Lease duration of the steady leader; 0 selects the shortest allowed (rule L1).
    int64_t steady_lease_ns;
    // Nodes publish member lists, so shard indexes are checked for duplicates (invariant I10).
    bool has_roster;
    bool has_presence; // the transport tells nodes promptly when a peer connects or disconnects
    // How long membership must be stable before shard indexes are assigned; 0 derives it from the
    // parameters (rule S1).
    int64_t settle_ns;
    // how long a node may take to stop working after it loses its shard index (rule S4)
    int64_t drain_ns;
    uint32_t capacity;
    // The deadline for a successor (invariant I15) is checked only with TAKEOVER_AT_ONCE.
    enum takeover takeover;
    bool is_crowded; // all nodes start at once on a slow broker (invariant I18)
    // Messages may be lost or take longer than the gap. Invariants I1 to I4 and I11 are then
    // skipped; the weaker invariant I8 limits how long two leaders may overlap.
    bool lossy;
    unsigned waived; // bit mask of invariants to skip
    // For how many cycles two steady leaders may coexist, in runs where messages reach only some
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
