// SPDX-License-Identifier: MIT
// Executes one generated simulation run. A group starts and runs for a number of cycles;
// optionally, leaders are killed and the network is partitioned. The invariants are checked
// throughout, and the observers record the run.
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

// Runs one simulation; the same plan and seed always give the same outcome. At the first invariant
// violation, the end of the trace is printed to standard error.
void run(const struct plan *plan, uint64_t seed, const struct observers *observers,
         struct outcome *outcome);

#endif
