// SPDX-License-Identifier: MIT
// A guardian is a process that lives from the start of an OCF resource until its stop is confirmed.
// The supervisor spares it with its descendants, which are the resource's daemons, and waits for
// it. So only the OCF agent stops those daemons, and the runner keeps the role until it has.
#ifndef SERVICE_HOST_SERVE_GUARDIAN_H
#define SERVICE_HOST_SERVE_GUARDIAN_H

#include "service.h"

#define GUARDIAN_NAME "actorctl-guard"

// Starts the resource below a new guardian, and waits for the result. Called in a worker.
enum resource_status guardian_start(struct service *service, struct resource *resource);

// Ends the resource's guardian, if it has one. The supervisor inherits any remaining processes.
void guardian_dismiss(struct resource *resource);

#endif
