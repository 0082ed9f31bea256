// SPDX-License-Identifier: MIT
// The task of `actorctl unit`: runs a systemd unit, and monitors it together with the units that
// systemd stops along with it (PartOf=, BindsTo=).
#ifndef CTL_UNIT_TASK_H
#define CTL_UNIT_TASK_H

#include "ctl/run/task.h"

#include <stdbool.h>

enum { UNIT_NAME_BYTES = 256 }; // systemd's limit, including the NUL

// Creates the task for the named unit. Returns false, with errno set, if memory runs out. The
// task's memory is never freed.
bool unit_task_create(struct task *task, const char *name);

#endif
