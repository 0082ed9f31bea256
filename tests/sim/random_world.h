// SPDX-License-Identifier: MIT
// A world drawn by lot: its parameters, its nodes, and what happens to them, all from one seed.
#ifndef TESTS_RANDOM_WORLD_H
#define TESTS_RANDOM_WORLD_H

#include "sim/world/world.h"

#include <stdio.h>

enum { LOT_NODES_MAX = 12, LOT_DEEDS_MAX = 36, HOLDER = -1 };

enum deed {
    DEED_START,
    DEED_KILL,
    DEED_FREEZE,
    DEED_THAW,
    DEED_VALUE,
    DEED_DISABLE,
    DEED_ENABLE,
    DEED_CUT,
    DEED_BACK,
    DEED_BROKER_DIES, // every link goes down
    DEED_BROKER_BACK,
    DEED_SPLIT,
    DEED_HEAL,
    DEED_STOP, // these are drawn where there are hints
    DEED_GIVE,
    DEED_LIE, // a hint that is false
    DEED_DEAF,
    DEED_HEARS,
    DEED_PART, // the channel of views is in two parts
    DEED_JOIN,
    DEED_UNHEARD, // the messages of the steady leader, or else of the node, are lost
    DEED_HEARD,   // no node's messages are lost any more
    DEEDS
};

#define DEED_BIT(deed) (1u << (deed))

struct act {
    int64_t at_ns;
    enum deed deed;
    int node;        // HOLDER: whoever holds at that time
    int64_t away_ns; // KILL, STOP: announced just before; 0: not
    int value; // VALUE; SPLIT, PART: a bit for each node that is moved; GIVE: to whom; LIE: who
               // hears it
};

// A kind of random worlds: what may be drawn for a lot.
struct climate {
    const char *name;
    unsigned deeds;
    bool leases;
    bool long_cycles; // 500 to 3,000 gap
    bool bursts;      // much happens within a gap, and to the same node: words overtake each other
    bool aimed;       // little happens, and mostly to whoever holds, in a group that is steady
    bool versions;    // some nodes begin with other parameters
    bool clocks;      // crystals of ordinary boards; timers in time; nothing happens for long
    bool crowded;     // 40 to 150 more nodes start at once, at a broker that takes its time
    bool lossy;       // losses, copies, and latencies up to 3 gap
    unsigned waived;  // promises that are not made there, a bit for each
    int tolerated_overlap_turns; // I17: so long two may be steady leaders there
    enum { HINTS_NONE, HINTS_PROMPT, HINTS_BAD, HINTS_FALSE } hints; // BAD: late, or lost
};

struct lot {
    uint64_t seed;
    struct params params;
    struct latency latency;
    double loss, duplicates;
    int skew_ppm;
    int64_t begin_ns, late_ns, lease_ns;
    int64_t steady_lease_ns; // L1; 0: the shortest
    struct presence_model hints;
    enum takeover takeover;
    struct params other;         // of those that begin with others than `params`
    unsigned others;             // a bit for each of them
    unsigned waived;             // of the climate,
    int tolerated_overlap_turns; // as well
    int after_cycles;            // so long it lasts when all has been done
    int nodes, acts;
    int crowd;                 // so many more, to which nothing is done
    int64_t broker_ns;         // of each message; 0: it takes no time
    int values[LOT_NODES_MAX]; // below 0: none
    struct preference preferences[LOT_NODES_MAX];
    int64_t drain_ns;
    struct drain_model work;
    struct act act[LOT_DEEDS_MAX];
};

// Returns the longer of all times, and the larger ring, that will be in use.
struct params lot_params_max(const struct lot *lot);

// Acts are in the order of time. Some may be impossible when their time has come.
void lot_draw(struct lot *lot, const struct climate *climate, uint64_t seed);

// The state of the nodes and of the network while acts are carried out.
struct lot_state {
    bool up[LOT_NODES_MAX], frozen[LOT_NODES_MAX], disabled[LOT_NODES_MAX], cut[LOT_NODES_MAX];
    bool deaf[LOT_NODES_MAX];
    bool apart, brokerless, parted;
};

// Adds the nodes, not running yet.
void lot_populate(const struct lot *lot, struct world *world);
// Nothing when it is impossible.
void lot_act(const struct lot *lot, struct lot_state *state, const struct act *act,
             struct world *world);
// Everything that was done to nodes is over, but for their deaths, and that they are deaf.
void lot_mend(const struct lot *lot, struct lot_state *state, struct world *world);

// As the lines of a scenario, more or less.
void lot_tell(const struct lot *lot, FILE *out);

#endif
