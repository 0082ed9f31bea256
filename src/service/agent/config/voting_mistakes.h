// SPDX-License-Identifier: MIT
// Finds settings of voting that contradict a declared service.
#ifndef SERVICE_AGENT_CONFIG_VOTING_MISTAKES_H
#define SERVICE_AGENT_CONFIG_VOTING_MISTAKES_H

#include "daemon/config/settings.h"

// Adds a warning, with its remedy, for each. Resolves no name. A runner counts as a service.
void voting_mistakes_find(const struct settings *settings, const struct group_settings *group,
                          bool has_runner, struct diagnostics *warnings);

#endif
