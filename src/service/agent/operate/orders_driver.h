// SPDX-License-Identifier: MIT
// Drives the orders (service/rules/orders.h) and the operation (service/rules/operation.h) of each
// group.
#ifndef SERVICE_AGENT_OPERATE_ORDERS_DRIVER_H
#define SERVICE_AGENT_OPERATE_ORDERS_DRIVER_H

#include "daemon/api/control.h"

// Call when a runner has registered or reported. `failure` is its report of a failed command, or
// NULL.
void orders_driver_notify(struct agent_group *group, const struct json_t *failure);

// Returns the request to probe that `actorctl serve` has yet to carry out, or 0.
int64_t orders_driver_probe(const struct agent_group *group);

// Whether `actorctl serve` must wait for the probes of other hosts before it starts anything.
bool orders_driver_holds_start(const struct agent_group *group);

// The route `order` (doc/api.md). Without a body, only responds with the state of the last order.
control_fn control_order;

#endif
