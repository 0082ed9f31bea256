// SPDX-License-Identifier: MIT
// Finds settings that are valid, but almost surely not what the operator means.
#ifndef DAEMON_CHECK_MISTAKES_H
#define DAEMON_CHECK_MISTAKES_H

#include "daemon/config/settings.h"

// Adds a warning, with its remedy, for each such setting. Never blocks, and resolves no name.
void mistakes_find(const struct settings *settings, struct diagnostics *warnings);

#endif
