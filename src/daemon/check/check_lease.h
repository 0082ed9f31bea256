// SPDX-License-Identifier: MIT
// What actord --check says about the lease of a group without voters.
#ifndef DAEMON_CHECK_CHECK_LEASE_H
#define DAEMON_CHECK_CHECK_LEASE_H

#include "daemon/config/settings.h"

// Prints the time to the first start, and the longest outage of the broker that a command outlasts.
void check_lease_print(const struct settings *settings, const struct group_settings *group);

// Logs a warning if the command's grace does not fit into the lease.
void check_lease_warn(const struct settings *settings);

#endif
