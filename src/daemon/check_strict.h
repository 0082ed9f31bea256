// SPDX-License-Identifier: MIT
// What the settings of a strict group guarantee, and which of them weaken those guarantees.
#ifndef DAEMON_CHECK_STRICT_H
#define DAEMON_CHECK_STRICT_H

#include "daemon/config/settings.h"

// Prints indented lines for actord --check.
void check_strict_print_guarantees(const struct settings *settings,
                                   const struct group_settings *group);

// Logs a warning for each strict group that has two voters, or a store on an unsuitable file
// system.
void check_strict_warn(const struct settings *settings);

#endif
