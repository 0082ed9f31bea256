// SPDX-License-Identifier: MIT
// Metrics in the Prometheus text format.
#ifndef DAEMON_METRICS_H
#define DAEMON_METRICS_H

#include "daemon/agent/group_state.h"
#include "daemon/agent/module.h"
#include "presence/register.h"

#include <stdint.h>
#include <stdio.h>

#define METRICS_TYPE "text/plain; version=0.0.4; charset=utf-8"

enum { METRIC_EVENTS = ACTOR_EVENT_BEACONS_BACK + 1, TAKEOVER_BUCKETS = 7 };

// The counters of a group. Zero-initialize before use.
struct metrics {
    uint64_t events[METRIC_EVENTS];
    uint64_t leaves[NAME_REASONS];
    uint32_t index, total;
    int64_t lost_ns;                          // when the leader left; 0: a leader exists
    uint64_t takeovers[TAKEOVER_BUCKETS + 1]; // histogram of leaderless periods; last: +Inf
    double takeover_sum_s;
};

// Counts an event that `state` has already recorded.
void metrics_event(struct metrics *metrics, const struct group_state *state,
                   const struct actor_event *event);

// Counts a join or leave of the register.
void metrics_change(struct metrics *metrics, const struct actor_event *event);

// Renders all metrics. `metrics` is indexed by group number. The caller frees the text. Returns
// NULL if out of memory.
char *metrics_text(struct agent *agent, const struct metrics *metrics);

// --- For the metrics of other modules ---

struct metric_sample {
    const char *name, *type, *help;
    double value;
};

void metrics_header(FILE *out, const char *name, const char *type, const char *help);

// Prints one byte of a label's value.
void metrics_escape(FILE *out, char byte);

// Prints the value of a label, in quotes.
void metrics_quote(FILE *out, const char *text);

// Prints the metric's name and the label of the group. The caller prints the closing brace.
void metrics_label(FILE *out, const char *name, const struct agent_group *group);

#endif
