// SPDX-License-Identifier: MIT
// A scenario: a script of faults, actions and expectations for a group. actor-sim(1)
// describes the file format. Parsing validates all bounds and the order of actions, so every parsed
// scenario can be run.
#ifndef SIM_SCRIPT_SCENARIO_H
#define SIM_SCRIPT_SCENARIO_H

#include "core/base/params.h"
#include "lexer.h"
#include "sim/world/world.h"

enum {
    SCENARIO_NODES = 64,
    SCENARIO_BYTES = 65536,
    SCENARIO_CYCLES = 1000,     // maximum duration of a scenario, in cycles
    SCENARIO_DELAY_CYCLES = 10, // the longest delay that a scenario may set, in cycles
    SCENARIO_SKEW_PPM = 10000,
};

// Action types. Each comment lists the fields of `struct action` that the type uses.
enum action_type {
    ACTION_START, // starts the nodes listed in `nodes`
    ACTION_KILL,
    ACTION_STOP,
    ACTION_FREEZE,
    ACTION_THAW,
    ACTION_CUT,
    ACTION_RECONNECT,
    ACTION_LINK_DOWN,
    ACTION_LINK_UP,
    ACTION_SPLIT,
    ACTION_HEAL,      // ends all partitions; has no arguments
    ACTION_SET_VALUE, // sets the election value (tie-breaker) of nodes[0] to `value`
    ACTION_ENABLE,
    ACTION_DISABLE,
    ACTION_PARAM, // makes nodes[0] change the group's parameters to `params`
    // Injects a message, built from `message`, `value`, `params`, `nonce` and `text` (the recent
    // leaders, newest first).
    ACTION_INJECT,
    ACTION_HAND_OVER, // nodes[0] hands leadership to the node with the number `value`
    ACTION_AWAY,      // nodes[0] announces that it will be absent for `span_ns`
    // the applications on `nodes` report that they have stopped working on their old shards
    ACTION_DRAINED,
    ACTION_NOTIFY_GONE,    // tells `nodes` that the node with the number `value` is gone
    ACTION_NOTIFY_PRESENT, // tells `nodes` that the node with the number `value` is present
    ACTION_LATENCY,        // sets the network's latency to `latency`
    // Sets the latency from nodes[0] to the other `nodes` to latency.max_ns. A negative value drops
    // the messages.
    ACTION_DELAY,
    ACTION_RESET_DELAY,   // restores the normal latency from nodes[0] to the other `nodes`
    ACTION_EXPECT_TAGGED, // expects exactly `nodes` to be leader; with `not`, none of them
    ACTION_EXPECT_RING,   // expects nodes[0] to report `text` as its ring, newest first
    ACTION_EXPECT_EVENT,  // expects an event of nodes[0] whose trace line begins with `text`
};

struct action {
    enum action_type type;
    int line;
    int64_t at_ns;
    uint8_t nodes[SCENARIO_NODES];
    int count;
    int value; // a node's election value (negative for null), or a node number
    bool not ;
    enum message_type message;
    struct latency latency;
    int64_t span_ns;
    struct params params;
    uint64_t nonce;
    const char *text;
};

struct scenario {
    struct params params;
    struct latency latency;
    int skew_ppm;
    int64_t late_ns, keepalive_ns;
    struct presence_model hints;
    enum takeover takeover;
    bool has_roster; // nodes publish member lists
    int64_t settle_ns, drain_ns;
    uint64_t seed;
    struct {
        char name[NAME_MAX_BYTES + 1];
        int value;
        bool enabled;
        struct preference preference;
        int64_t cycle_ns; // the node's initial turn length; 0 uses the scenario's setting
    } nodes[SCENARIO_NODES];
    int node_count;
    struct action *actions;
    int action_count;
    int64_t until_ns;
    char *text; // owns the strings that the actions point to
    char error[256];
};

// These functions return 0, or -1 with an error message in `error`. Call scenario_free() in both
// cases.
int scenario_parse(struct scenario *scenario, const char *bytes, size_t len);
int scenario_parse_file(struct scenario *scenario, const char *path);
void scenario_free(struct scenario *scenario);

bool action_is_expectation(const struct action *action);

#endif
