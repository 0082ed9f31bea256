// SPDX-License-Identifier: MIT
// The keeper is the task that runs a service on the leader. It starts the resources in order, and
// stops them in reverse order on SIGTERM or when one fails; it then exits with 0 or 1. While a
// resource cannot be stopped the keeper does not exit, so the node keeps the lease.
#ifndef SERVICE_HOST_SERVE_KEEPER_H
#define SERVICE_HOST_SERVE_KEEPER_H

#include "service.h"

struct task keeper_task(struct service *service);

#endif
