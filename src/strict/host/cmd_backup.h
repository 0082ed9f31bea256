// SPDX-License-Identifier: MIT
// `actorctl strict backup`: downloads a copy of the agent's database into a local file.
#ifndef CTL_CMD_CMD_BACKUP_H
#define CTL_CMD_CMD_BACKUP_H

#include "ctl/cmd/rest.h"

// Downloads the backup to `file`, which is created atomically with mode 0600, and sets the exit
// status in `status`. Returns false, after a notice on standard error, if the agent must write the
// file instead, because this user lacks write access to the directory.
bool cmd_backup_download(const struct agent *agent, const struct args *args, const char *file,
                         int *status);

#endif
