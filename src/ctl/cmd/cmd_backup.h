// SPDX-License-Identifier: MIT
// `actorctl strict backup`: downloads a copy of the agent's store into a file of the caller.
#ifndef CTL_CMD_CMD_BACKUP_H
#define CTL_CMD_CMD_BACKUP_H

#include "rest.h"

// Creates `file` with mode 0600, completely or not at all, and sets `status`. Returns false, after
// a notice on standard error, if only the agent can write the file: the agent has no export
// (0.2.0), or the caller may not write to that directory.
bool cmd_backup_download(const struct agent *agent, const struct args *args, const char *file,
                         int *status);

#endif
