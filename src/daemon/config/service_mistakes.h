// SPDX-License-Identifier: MIT
// Finds settings that are valid, but keep a declared service from working.
#ifndef DAEMON_CONFIG_SERVICE_MISTAKES_H
#define DAEMON_CONFIG_SERVICE_MISTAKES_H

#include "settings.h"

// Adds a warning for each such setting of the group.
void service_mistakes_find(const struct settings *settings, const struct group_settings *group,
                           struct diagnostics *warnings);

#endif
