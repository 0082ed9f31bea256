// SPDX-License-Identifier: MIT
// Describes the guarantees of a strict (Raft) group, and warns of settings that weaken them.
#ifndef DAEMON_CHECK_CHECK_STRICT_H
#define DAEMON_CHECK_CHECK_STRICT_H

#include "daemon/config/settings.h"

// Prints what a Raft group guarantees with these settings, as indented lines for actord --check.
void check_strict_print_guarantees(const struct settings *settings,
                                   const struct group_settings *group);

// Logs a warning for each Raft group that has just two voters, or whose database is on an
// unsuitable file system.
void check_strict_warn(const struct settings *settings);

#endif
