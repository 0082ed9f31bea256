// SPDX-License-Identifier: MIT
// Prints the statistics of all runs as a table or as one JSON object.
#ifndef SIM_SUMMARY_H
#define SIM_SUMMARY_H

#include "sim/observe/measure.h"
#include "sim/script/run.h"

struct summary {
    const struct plan *plan;
    uint64_t seed, runs;
    uint64_t violations;
    struct run_stats figures;
    char hash[TRACE_HASH_HEX]; // hash of the trace; with several runs, hash of their hashes
};

void summary_print_table(const struct summary *result, FILE *out);
void summary_print_json(const struct summary *result, FILE *out);

#endif
