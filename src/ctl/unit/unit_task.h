// SPDX-License-Identifier: MIT
// The task of `actorctl unit`: keeps a systemd unit running, with the units that stop with it.
#ifndef CTL_UNIT_TASK_H
#define CTL_UNIT_TASK_H

#include "ctl/run/task.h"

#include <stdbool.h>

enum { UNIT_NAME_BYTES = 256 }; // systemd's limit, including the NUL

// Returns false, with errno, if memory runs out. The task's memory is never freed.
bool unit_task_create(struct task *task, const char *name);

#endif
