// SPDX-License-Identifier: MIT
// The metrics of each name. They have a route of their own, because a fleet makes them large.
#ifndef DAEMON_API_PRESENCE_METRICS_H
#define DAEMON_API_PRESENCE_METRICS_H

#include "daemon/agent/module.h"
#include "slices.h"

// Returns the work for `presence_metrics_ops`, or NULL if out of memory.
void *presence_metrics_new(const struct agent *agent);
extern const struct slice_ops presence_metrics_ops;

#endif
