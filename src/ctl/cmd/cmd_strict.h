// SPDX-License-Identifier: MIT
// Commands for strict groups: shared objects and membership.
#ifndef CTL_SHARE_H
#define CTL_SHARE_H

#include "rest.h"

enum status share_call(const struct agent *agent, const struct wishes *wishes);
enum status share_strict(const struct agent *agent, const struct wishes *wishes);

// Writes the request path of a lock's event stream. Returns false if the group cannot be
// determined.
bool share_lock_path(const struct agent *agent, const struct wishes *wishes, char *path,
                     size_t size, enum status *status);

#endif
