// SPDX-License-Identifier: MIT
// Draws an ASCII chart of the times at which each node was the turn holder.
#ifndef SIM_OBSERVE_PLOT_H
#define SIM_OBSERVE_PLOT_H

#include "sim/world/world.h"

#include <stdio.h>

struct plot;

struct plot *plot_new(const struct params *params);
void plot_free(struct plot *plot);
void plot_begin(struct plot *plot, const struct world *world); // discards the previous run
void plot_observe(struct plot *plot, const struct world_event *world_event);
// Prints the chart for the end of the run: one row per node, and one row with the number of
// leaders.
void plot_print(struct plot *plot, FILE *out);

#endif
