// SPDX-License-Identifier: MIT
// Finds what would stop the agent's start, without disturbing an agent that runs with the same
// settings: no connection is made, no port is taken and no file is written.
#ifndef DAEMON_PREFLIGHT_H
#define DAEMON_PREFLIGHT_H

#include "daemon/settings/settings.h"

// Adds to `errors` what the start would refuse, and to `warnings` what would fail later. The link
// configuration of `settings` cannot open a link afterwards.
void preflight(const struct settings *settings, struct faults *errors, struct faults *warnings);

// The parts of preflight(), for a reload.
void preflight_links(const struct settings *settings, struct faults *errors);
void preflight_duplicate_listeners(const struct settings *settings, struct faults *errors);
void preflight_files(const struct settings *settings, struct faults *warnings);
// `running` are the settings of this process, whose stores are not touched; NULL: none.
void preflight_group(const struct group_settings *group, const struct settings *running,
                     struct faults *errors);

#endif
