// SPDX-License-Identifier: MIT
// Makes runners and hooks wait for each other (address_order.h), through `hold` events
// (doc/api.md).
#ifndef DAEMON_ORDER_HOLDS_H
#define DAEMON_ORDER_HOLDS_H

#include "daemon/failover/runners.h"

enum runner_order {
    RUNNER_UNORDERED, // it knows no `hold` event, but addresses wait for its stop
    RUNNER_SERVICE,
    RUNNER_ADDRESS
};

// These mirror the calls of runners.h, and follow those that have succeeded.
void holds_add(struct agent_group *group, const struct runner_options *options,
               enum runner_order order);
void holds_report(struct agent_group *group, const char *id, enum runner_report report);
void holds_disconnect(struct agent *agent, const void *connection);

#endif
