// SPDX-License-Identifier: MIT
// Finds what would stop the agent's start, without disturbing an agent that runs with the same
// settings: no connection is made, no port is taken and no file is written.
#ifndef DAEMON_PREFLIGHT_H
#define DAEMON_PREFLIGHT_H

#include "daemon/settings/settings.h"

// Adds to `errors` what the start would refuse, and to `warnings` what would fail later. The link
// configuration of `settings` cannot open a link afterwards.
void preflight(const struct settings *settings, struct faults *errors, struct faults *warnings);

#endif
