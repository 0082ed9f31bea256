// SPDX-License-Identifier: MIT
// Finds settings that are valid, but keep a declared service from working.
#ifndef SERVICE_AGENT_CONFIG_SERVICE_MISTAKES_H
#define SERVICE_AGENT_CONFIG_SERVICE_MISTAKES_H

#include "daemon/config/settings.h"

// Adds a warning for each such setting of the group.
void service_mistakes_find(const struct settings *settings, const struct group_settings *group,
                           struct diagnostics *warnings);

#endif
