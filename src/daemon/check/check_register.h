// SPDX-License-Identifier: MIT
// What actord --check says about the traffic of an agent that has `stations` or a `watch`.
#ifndef DAEMON_CHECK_CHECK_REGISTER_H
#define DAEMON_CHECK_CHECK_REGISTER_H

#include "daemon/config/settings.h"

// Prints nothing for a group without stations.
void check_register_print(const struct settings *settings, const struct group_settings *group);

#endif
