// SPDX-License-Identifier: MIT
// The `service` sections of the configuration, as they apply to this host. The agent only validates
// them; `actorctl serve` runs them.
#ifndef SERVICE_AGENT_CONFIG_SERVICES_H
#define SERVICE_AGENT_CONFIG_SERVICES_H

#include "daemon/config/settings.h"

// Adds an error for each resource that two services claim, and for each that this host lacks. Of
// the services that `running` (which may be NULL) has too, only the former is checked.
void services_check(const struct settings *settings, const struct settings *running,
                    struct diagnostics *errors);

// Adds a warning for each OCF parameter that is unknown, or required and missing, and for each
// container with a restart policy, and of weak fencing. Runs the OCF agents and the engines, and
// therefore blocks.
void services_inspect(const struct settings *settings, struct diagnostics *warnings);

// Returns how long a successor waits for the watchdog or the disks of the group's service, or 0.
int64_t services_takeover_wait_ns(const struct settings *settings, const char *group);

// Prints one line for each resource of the group's service.
void services_describe(const struct settings *settings, const char *group);

// Implements --print-services. Prints nothing if it adds an error.
void services_print(const struct settings *settings, struct diagnostics *errors);

#endif
