// SPDX-License-Identifier: MIT
// A text trace of all events in a simulation. The last lines are kept for error reports, all lines
// are hashed so that runs can be compared, and printing is optional.
#ifndef SIM_OBSERVE_TRACE_H
#define SIM_OBSERVE_TRACE_H

#include "sim/world/world.h"

#include <stdio.h>

enum { TRACE_LAST_LINES = 50, TRACE_HASH_HEX = 65, TRACE_ACTION_MAX = 24 };

struct trace;

struct trace *trace_new(const struct world *world, FILE *out); // `out` may be NULL
void trace_free(struct trace *trace);

void trace_observe(struct trace *trace, const struct world_event *world_event);
// Describes a fault or action on a node, such as "killed".
void trace_describe_action(const struct world *world, const struct world_event *world_event,
                           char text[TRACE_ACTION_MAX]);
// Adds a custom line. `node_name` is a node name, or "-" for none.
void trace_add_line(struct trace *trace, int64_t now_ns, const char *node_name, const char *text);

// Computes the SHA-256 of all lines so far, in hexadecimal.
void trace_hash(const struct trace *trace, char hex[TRACE_HASH_HEX]);
void trace_print_last(const struct trace *trace, FILE *out);

#endif
