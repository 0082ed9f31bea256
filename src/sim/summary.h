// SPDX-License-Identifier: MIT
// Prints the statistics of all runs as a table or as one JSON object.
#ifndef SIM_REPORT_H
#define SIM_REPORT_H

#include "sim/observe/measure.h"
#include "sim/script/run.h"

struct result {
    const struct plan *plan;
    uint64_t seed, runs;
    uint64_t violations;
    struct figures figures;
    char hash[TRACE_HASH_HEX]; // hash of the trace; with several runs, hash of their hashes
};

void report_table(const struct result *result, FILE *out);
void report_json(const struct result *result, FILE *out);

#endif
