// SPDX-License-Identifier: MIT
// A scenario: a script of faults, actions ("deeds") and expectations for a group. actor-sim(1)
// describes the file format. Parsing validates all bounds and the order of actions, so every parsed
// scenario can be run.
#ifndef SIM_SCENARIO_H
#define SIM_SCENARIO_H

#include "core/base/params.h"
#include "lexer.h"
#include "sim/world/world.h"

enum {
    SCENARIO_NODES = 64,
    SCENARIO_BYTES = 65536,
    SCENARIO_CYCLES = 1000,     // maximum duration
    SCENARIO_DELAY_CYCLES = 10, // maximum latency
    SCENARIO_SKEW_PPM = 10000,
};

// Action types. Each comment lists the fields of `struct deed` that the type uses.
enum deed_type {
    DEED_START, // nodes
    DEED_KILL,
    DEED_STOP,
    DEED_FREEZE,
    DEED_THAW,
    DEED_CUT,
    DEED_BACK,
    DEED_LINK_DOWN,
    DEED_LINK_UP,
    DEED_SPLIT,
    DEED_HEAL, // no arguments
    DEED_SET,  // nodes[0], value
    DEED_ENABLE,
    DEED_DISABLE,
    DEED_PARAM,         // nodes[0], params
    DEED_HEAR,          // message, value, params, nonce, text: the names, newest first
    DEED_GIVE,          // nodes[0], value: the successor
    DEED_AWAY,          // nodes[0], span_ns
    DEED_DRAINED,       // nodes
    DEED_HINT_GONE,     // nodes: the recipients, value: the subject node
    DEED_HINT_HERE,     // as DEED_HINT_GONE
    DEED_LATENCY,       // latency
    DEED_DELAY,         // from nodes[0] to the other nodes, latency.max_ns; negative drops messages
    DEED_USUAL,         // nodes as for DEED_DELAY; restores the normal latency
    DEED_EXPECT_TAGGED, // exactly these nodes; with `not`: none of them
    DEED_EXPECT_RING,   // nodes[0], text: the names, newest first
    DEED_EXPECT_EVENT,  // nodes[0], text: prefix of the event's trace line
};

struct deed {
    enum deed_type type;
    int line;
    int64_t at_ns;
    uint8_t nodes[SCENARIO_NODES];
    int count;
    int value; // a node's value (negative for null), or a node number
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
    int64_t late_ns, lease_ns;
    struct hints hints;
    enum takeover takeover;
    bool has_roster; // nodes publish views
    int64_t settle_ns, drain_ns;
    uint64_t seed;
    struct {
        char name[NAME_MAX_BYTES + 1];
        int value;
        bool enabled;
        struct wish wish;
        int64_t cycle_ns; // the node's initial cycle; 0 uses the scenario's setting
    } nodes[SCENARIO_NODES];
    int node_count;
    struct deed *deeds;
    int deed_count;
    int64_t until_ns;
    char *text; // owns the strings that the actions point to
    char why[256];
};

// Return 0, or -1 with an error message in `why`. Call scenario_free() in both cases.
int scenario_read(struct scenario *scenario, const char *bytes, size_t len);
int scenario_read_file(struct scenario *scenario, const char *path);
void scenario_free(struct scenario *scenario);

bool deed_expects(const struct deed *deed); // true for an expectation, false for an action

#endif
