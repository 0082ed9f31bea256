// SPDX-License-Identifier: MIT
// What actord --check says about a group with voters.
#ifndef DAEMON_CHECK_CHECK_VOTING_H
#define DAEMON_CHECK_CHECK_VOTING_H

#include "daemon/config/settings.h"

// Prints what the group survives. Prints nothing if it has no voters.
void check_voting_print(const struct settings *settings, const struct group_settings *group);

// Logs a warning for each setting that weakens voting or has no effect.
void check_voting_warn(const struct settings *settings);

#endif
