// SPDX-License-Identifier: MIT
// Executes one run from a plan: a group starts, runs for a number of cycles, loses leaders, and is
// partitioned and healed. The referee checks the run and the observers record it.
#ifndef SIM_SCRIPT_RUN_H
#define SIM_SCRIPT_RUN_H

#include "sim/observe/measure.h"
#include "sim/observe/trace.h"
#include "sim/referee/referee.h"

struct html;
struct plot;

struct plan {
    int nodes;
    uint64_t cycles;
    struct params params;
    struct latency latency;
    double loss, duplicates;
    int64_t broker_ns; // broker's service time per message; 0 means no broker
    struct presence_model hints;
    enum takeover takeover;
    bool has_roster;
    int64_t settle_ns, drain_ns;
    uint64_t kill_every; // kill the leader once in this many cycles; 0 means never
    bool kill_steady;    // kill the steady leader instead of the turn holder
    // Start and length of a network partition, in cycles; 0 means none.
    uint64_t split_at, split_for;
};

struct outcome {
    uint64_t violations;
    struct violation first; // valid if violations > 0
    char hash[TRACE_HASH_HEX];
};

// Observers of a run; each may be NULL.
struct observers {
    struct measure *measure;
    struct plot *plot;
    struct html *html;
    FILE *trace;
};

// The same plan and seed give the same outcome. At the first violation, the end of the trace is
// printed to standard error.
void run(const struct plan *plan, uint64_t seed, const struct observers *observers,
         struct outcome *outcome);

#endif
