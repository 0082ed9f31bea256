// SPDX-License-Identifier: MIT
// Restarts the agent as the same process, for settings that cannot change while it runs. The
// validated settings are passed on in memory, because the file may change again before the restart.
#ifndef DAEMON_RESTART_H
#define DAEMON_RESTART_H

#include "daemon/config/settings.h"

// Executes the program again. Returns only on an error, which is logged.
void restart_exec(const struct settings *settings, char **argv);

// Whether restart_exec() has started this program.
bool restart_is_resuming(void);

// Reads the settings that restart_exec() saved. Call once, at startup. The result is as for
// settings_read().
bool restart_read_settings(struct settings *settings, struct diagnostics *diagnostics);

#endif
