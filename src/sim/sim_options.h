// SPDX-License-Identifier: MIT
// The command line of actor-sim. One table drives both parsing and the help text.
#ifndef SIM_SIM_OPTIONS_H
#define SIM_SIM_OPTIONS_H

#include "sim/script/run.h"

struct sim_options {
    struct plan plan;
    uint64_t seed; // random seed of the first run
    uint64_t runs;
    bool seeded; // the command line gave a seed
    bool json, trace, plot, help, version;
    const char *scenario; // scenario file, or NULL
    const char *html;     // output file for the HTML page, or NULL
    const char *replay;   // the recording to replay, or NULL
    const char *planned;  // last option given that conflicts with --scenario, or NULL
    const char *job;      // the transport on which a job is simulated, or NULL
    const char *jobless;  // last option given that conflicts with --job, or NULL
    char error[256];
};

// Returns 0, or -1 with an error message in `error`.
int sim_options_parse(struct sim_options *options, int argc, char **argv);
void sim_options_print_help(void);

#endif
