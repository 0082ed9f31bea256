// SPDX-License-Identifier: MIT
// Metrics in the Prometheus text format.
#ifndef DAEMON_METRICS_H
#define DAEMON_METRICS_H

#include "daemon/agent/group_state.h"
#include "daemon/agent/module.h"

#include <stdint.h>

enum { METRIC_EVENTS = ACTOR_EVENT_BEACONS_BACK + 1, TAKEOVER_BUCKETS = 7 };

// The counters of a group. Zero-initialize before use.
struct metrics {
    uint64_t events[METRIC_EVENTS];
    uint32_t index, total;
    int64_t lost_ns;                          // when the leader left; 0: a leader exists
    uint64_t takeovers[TAKEOVER_BUCKETS + 1]; // histogram of leaderless periods; last: +Inf
    double takeover_sum_s;
};

// Counts an event that `state` has already recorded.
void metrics_event(struct metrics *metrics, const struct group_state *state,
                   const struct actor_event *event);

// Renders all metrics. `metrics` is indexed by group number. The caller frees the text. Returns
// NULL if out of memory.
char *metrics_text(struct agent *agent, const struct metrics *metrics);

#endif
