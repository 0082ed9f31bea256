// SPDX-License-Identifier: MIT
// Commands for strict groups: shared objects and membership.
#ifndef CTL_CMD_CMD_STRICT_H
#define CTL_CMD_CMD_STRICT_H

#include "rest.h"

enum status cmd_call(const struct agent *agent, const struct args *args);
enum status cmd_strict(const struct agent *agent, const struct args *args);

// Writes the request path of a lock's event stream. Returns false if the group cannot be
// determined.
bool cmd_strict_lock_path(const struct agent *agent, const struct args *args, char *path,
                          size_t size, enum status *status);

#endif
