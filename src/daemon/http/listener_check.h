// SPDX-License-Identifier: MIT
// Checks the settings of all HTTP listeners without opening them.
#ifndef DAEMON_LISTENER_CHECK_H
#define DAEMON_LISTENER_CHECK_H

#include "daemon/settings/settings.h"

// An address that is in use passes: the running agent may hold it.
void listener_check(const struct settings *settings, struct faults *errors);

#endif
