// SPDX-License-Identifier: MIT
// Random worlds for swarm.c. A recipe describes one world: its parameters, its nodes, and the
// steps, each of which applies an action at some time. recipe_draw() derives all that from a seed,
// within the limits of a fault profile. Names such as H1 and I17 are rules and invariants of
// doc/protocol.
#ifndef TESTS_RANDOM_WORLD_H
#define TESTS_RANDOM_WORLD_H

#include "sim/world/world.h"

#include <stdio.h>

enum { RECIPE_NODES_MAX = 12, RECIPE_STEPS_MAX = 36, HOLDER = -1 };

enum action {
    ACTION_START,
    ACTION_KILL,
    ACTION_FREEZE,
    ACTION_THAW,
    ACTION_VALUE,
    ACTION_DISABLE,
    ACTION_ENABLE,
    ACTION_CUT,
    ACTION_RECONNECT,
    ACTION_BROKER_DIES, // every link goes down
    ACTION_BROKER_BACK,
    ACTION_SPLIT,
    ACTION_HEAL,
    ACTION_STOP, // this and later actions are drawn only if the profile has one of them
    ACTION_HAND_OVER,
    ACTION_FALSE_GONE, // a false presence notification reports the node as gone
    ACTION_SEND_ONLY,
    ACTION_RECEIVE_AGAIN,
    ACTION_SPLIT_VIEWS, // only the channel for member lists and leases is partitioned
    ACTION_HEAL_VIEWS,
    ACTION_RECEIVE_ONLY, // the messages of the steady leader, or else of the node, are lost
    ACTION_SEND_AGAIN,   // no node's messages are lost any more
    ACTIONS
};

#define ACTION_BIT(action) (1u << (action))

struct step {
    int64_t at_ns;
    enum action action;
    int node;        // HOLDER: the turn holder at that time
    int64_t away_ns; // KILL, STOP: an absence that the node declares first; 0: none
    // VALUE: the new value. SPLIT, SPLIT_VIEWS: a bit for each moved node. HAND_OVER: the
    // successor. FALSE_GONE: a bit for each notified node. RECEIVE_ONLY: above 0, aim at the steady
    // leader.
    int value;
};

// A fault profile, which limits what a recipe may contain. Command lines call it a climate.
struct profile {
    const char *name;
    // An ACTION_BIT() for each allowed action.
    unsigned actions;
    bool leases;
    bool long_cycles; // 500 to 3,000 gap
    bool bursts;      // many actions hit one node within a gap, so its messages are reordered
    bool aimed;       // few actions, mostly on the turn holder of a stable group
    bool versions;    // some nodes start with other parameters
    bool clocks;      // ordinary clock drift, punctual timers, and a long run without faults
    bool crowded;     // 40 to 150 further nodes start at once on a slow broker
    bool lossy;       // lost and duplicated packets, and latencies of up to 3 gaps
    unsigned waived;  // a bit for each invariant that is not checked
    int tolerated_overlap_turns; // I17: for how many cycles two steady leaders may overlap
    // The presence notifications: none, prompt, late or lost (BAD), or sometimes false.
    enum { HINTS_NONE, HINTS_PROMPT, HINTS_BAD, HINTS_FALSE } hints;
};

struct recipe {
    uint64_t seed;
    struct params params;
    struct latency latency;
    double loss, duplicates;
    int skew_ppm;
    int64_t begin_ns, late_ns, keepalive_ns;
    int64_t steady_lease_ns; // L1; 0: the shortest
    struct presence_model hints;
    enum takeover takeover;
    struct params other;         // the second set of parameters
    unsigned others;             // a bit for each node that starts with `other`
    unsigned waived;             // copied from the profile
    int tolerated_overlap_turns; // copied from the profile
    int after_cycles;            // how long the run continues after the last step
    int nodes, step_count;
    int crowd;                    // the number of further nodes, which no step affects
    int64_t broker_ns;            // the broker's time for each message; 0: none
    int values[RECIPE_NODES_MAX]; // negative: the node has no value
    struct preference preferences[RECIPE_NODES_MAX];
    int64_t drain_ns;
    struct drain_model work;
    struct step step[RECIPE_STEPS_MAX];
};

// Returns the longest cycle and gap, and the largest ring, that any node uses.
struct params recipe_params_max(const struct recipe *recipe);

// Draws a recipe, with its steps in the order of time. A step may be impossible when its time
// comes.
void recipe_draw(struct recipe *recipe, const struct profile *profile, uint64_t seed);

// The state of the nodes and of the network while the steps are applied.
struct recipe_state {
    bool up[RECIPE_NODES_MAX], frozen[RECIPE_NODES_MAX], disabled[RECIPE_NODES_MAX],
        cut[RECIPE_NODES_MAX];
    bool send_only[RECIPE_NODES_MAX];
    bool partitioned, brokerless, views_split;
};

// Adds the nodes to the world. Only those of the crowd are started.
void recipe_add_nodes(const struct recipe *recipe, struct world *world);
// Applies a step, unless it is impossible in this state.
void recipe_apply(const struct recipe *recipe, struct recipe_state *state, const struct step *step,
                  struct world *world);
// Ends all freezes, cuts, broker outages, partitions and losses of a node's messages. Nodes that
// are dead, disabled or send-only stay so.
void recipe_repair(const struct recipe *recipe, struct recipe_state *state, struct world *world);

// Prints the recipe, in a form similar to a scenario file.
void recipe_print(const struct recipe *recipe, FILE *out);

#endif
