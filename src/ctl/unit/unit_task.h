// SPDX-License-Identifier: MIT
// The task of `actorctl unit`: keeps a systemd unit running, with the units that stop with it.
#ifndef CTL_UNIT_TASK_H
#define CTL_UNIT_TASK_H

#include "ctl/run/task.h"

#include <stdbool.h>

enum { UNIT_NAME_BYTES = 256 }; // systemd's limit, with the final zero

// Returns false, with errno, if there is no memory. The memory lasts as long as the process.
bool unit_task_create(struct task *task, const char *name);

#endif
