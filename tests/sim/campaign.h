// SPDX-License-Identifier: MIT
// Campaigns of random runs: their common options, and the table of what was broken in them.
#ifndef TESTS_CAMPAIGN_H
#define TESTS_CAMPAIGN_H

#include "sim/referee/referee.h"

#include <stdio.h>

struct campaign {
    const char *only; // a climate, or a class; NULL: all
    uint64_t first;   // seed; 0: not said
    uint64_t runs;    // of each climate or class; 0: not said
    bool list;        // each run in which something was broken
    bool table;
};

// Reads --only, --first, --runs, --list and --table. Returns where the other words begin in
// `argv`; -1: something is wrong, which getopt has said on stderr.
int campaign_read(struct campaign *campaign, int argc, char **argv);

// Returns the seed or count in a command-line argument. Exits if it is no positive number.
uint64_t campaign_number(const char *text);

// A line of the table: one climate or class.
struct row {
    const char *name;
    uint64_t runs;
    uint64_t broken[INVARIANTS]; // runs in which a promise was
    unsigned waived;             // promises that are not made, a bit for each
};

// Prints the table in Markdown: a column for I1, I10, and each
// promise that was broken.
void campaign_tell(const struct row *rows, int count, FILE *out);

#endif
