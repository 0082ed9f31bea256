// SPDX-License-Identifier: MIT
// Each function calls the corresponding callback of all modules; agent/module.h has the contracts.
#ifndef DAEMON_MODULES_H
#define DAEMON_MODULES_H

#include "daemon/agent/module.h"

enum status modules_open(struct agent *agent);
bool modules_join(struct agent_group *group);
bool modules_are_stopping(const struct agent_group *group);
bool modules_reload(struct agent_group *group, const struct group_settings *old);
bool modules_are_busy(const struct agent *agent);
void modules_stop(struct agent *agent);
void modules_free(struct agent *agent);

#endif
