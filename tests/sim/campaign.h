// SPDX-License-Identifier: MIT
// A campaign is a series of random simulation runs, as swarm.c and adversary.c make them. This
// module has their common options, and the table of violated invariants.
#ifndef TESTS_CAMPAIGN_H
#define TESTS_CAMPAIGN_H

#include "sim/referee/referee.h"

#include <stdio.h>

struct campaign {
    const char *only; // the one fault profile or class to run; NULL: all
    uint64_t first;   // the first seed; 0: not given
    uint64_t runs;    // runs of each profile or class; 0: not given
    bool list;        // list each run that has a violation
    bool table;
};

// Parses --only, --first, --runs, --list and --table. Returns the index in `argv` of the first
// other argument, or -1 if an option is invalid.
int campaign_read(struct campaign *campaign, int argc, char **argv);

// Returns the seed or count in a command-line argument. Exits if it is no positive number.
uint64_t campaign_number(const char *text);

// One row of the table: the results of a fault profile or class.
struct row {
    const char *name;
    uint64_t runs;
    uint64_t broken[INVARIANTS]; // the number of runs that violated each invariant
    unsigned waived;             // a bit for each invariant that is not checked
};

// Prints the table in Markdown, with columns for I1, I10 and each other violated invariant.
void campaign_tell(const struct row *rows, int count, FILE *out);

#endif
