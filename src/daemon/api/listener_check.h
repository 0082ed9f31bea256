// SPDX-License-Identifier: MIT
// Checks the settings of all HTTP listeners without opening them.
#ifndef DAEMON_API_LISTENER_CHECK_H
#define DAEMON_API_LISTENER_CHECK_H

#include "daemon/config/settings.h"

// Adds an error for each address that cannot be listened on. An address that is in use is accepted,
// because the running agent may hold it.
void listener_check(const struct settings *settings, struct diagnostics *errors);

// The functions below compare the settings of the running agent with those of a reload.

// Whether `endpoint`, an address in the settings `next`, needs the port or socket path of an old
// listener that the reload will close.
bool listener_is_moved(const struct settings *old, const struct settings *next,
                       const char *endpoint);
bool listener_is_any_moved(const struct settings *old, const struct settings *next);

// Adds an error for each address that a reload adds with --bloc, --sync-listen or --strict-listen,
// and that is already in use.
void listener_check_free(const struct settings *old, const struct settings *next,
                         struct diagnostics *errors);

#endif
