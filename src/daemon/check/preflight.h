// SPDX-License-Identifier: MIT
// Finds errors that would prevent the agent's start, without disturbing an agent that runs with the
// same settings: no connection is made, no port is bound and no file is written.
#ifndef DAEMON_CHECK_PREFLIGHT_H
#define DAEMON_CHECK_PREFLIGHT_H

#include "daemon/config/settings.h"

// Adds the problems that prevent a start to `errors`, and those that cause a later failure to
// `warnings`. Replaces the transport in `settings` with a stub, so these settings cannot be used to
// connect afterwards.
void preflight(const struct settings *settings, struct diagnostics *errors,
               struct diagnostics *warnings);

// Individual checks of preflight(). A reload runs only those that it needs.
void preflight_links(const struct settings *settings, struct diagnostics *errors);
void preflight_duplicate_listeners(const struct settings *settings, struct diagnostics *errors);
// Checks the settings of one Raft group. `running` are the settings now in force, or NULL; a
// database file that they name is already open in this process, and is not checked.
void preflight_group(const struct group_settings *group, const struct settings *running,
                     struct diagnostics *errors);

#endif
