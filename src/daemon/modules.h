// SPDX-License-Identifier: MIT
// Each function calls the corresponding callback of all modules; agent/module.h has the contracts.
#ifndef DAEMON_MODULES_H
#define DAEMON_MODULES_H

#include "daemon/agent/module.h"

enum status modules_open(struct agent *agent);
bool modules_join(struct agent_group *group);
void modules_event(struct agent_group *group, const struct actor_event *event, const char *json);
void modules_register_changed(struct agent_group *group, const struct actor_event *event,
                              const char *json, bool is_station);
void modules_retained(struct agent_group *group, int64_t until_ns);
bool modules_are_stopping(const struct agent_group *group);
void modules_message(struct agent_group *group, const char *sender, const void *payload,
                     size_t len);
void modules_announced(struct agent *agent, const char *about);
void modules_directory_changed(struct agent_group *group);
void modules_verdict(struct agent_group *group, const char *json);
void modules_prepare(struct agent *agent, const struct settings *next, struct diagnostics *errors);
bool modules_reload(struct agent_group *group, const struct group_settings *old);
void modules_reloaded(struct agent *agent, const struct reload_report *report);
void modules_leave(struct agent_group *group);
bool modules_are_busy(const struct agent *agent);
void modules_left(struct agent_group *group);
void modules_stop(struct agent *agent);
void modules_free(struct agent *agent);

#endif
