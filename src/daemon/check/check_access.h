// SPDX-License-Identifier: MIT
// The part of actord --check that finds files which root can use, but the units' user cannot.
#ifndef DAEMON_CHECK_CHECK_ACCESS_H
#define DAEMON_CHECK_CHECK_ACCESS_H

#include "daemon/config/settings.h"

// Reads and checks the settings again as the user actord, and logs what is denied. Does nothing
// unless root calls it and that user exists. Call it last, because it changes the process's groups.
void check_access(const struct settings *settings, int argc, char **argv);

#endif
