// SPDX-License-Identifier: MIT
// actord --check: validates the settings, and prints the failover bounds and the settings in force.
#ifndef DAEMON_CHECK_CHECK_H
#define DAEMON_CHECK_CHECK_H

#include "daemon/config/settings.h"

// Returns false, after logging the causes, if the agent would not start with these settings.
bool check_run(const struct settings *settings);

void check_warn_if_unconfigured(const struct settings *settings);

// Logs a warning for each setting that is valid, but almost surely not meant.
void check_warn_of_mistakes(const struct settings *settings);

#endif
