// SPDX-License-Identifier: MIT
// Each function calls the corresponding callback of all modules; agent/module.h has the contracts.
#ifndef DAEMON_SINKS_H
#define DAEMON_SINKS_H

#include "daemon/agent/module.h"

enum status sinks_open(struct agent *agent);
bool sinks_join(struct seat *seat);
void sinks_event(struct seat *seat, const struct actor_event *event, const char *json);
void sinks_retained(struct seat *seat, int64_t until_ns);
bool sinks_are_stopping(const struct seat *seat);
void sinks_told(struct seat *seat, const char *who, const void *payload, size_t len);
void sinks_announced(struct agent *agent, const char *about);
void sinks_listed(struct seat *seat);
void sinks_prepare(struct agent *agent, const struct settings *next, struct faults *errors);
bool sinks_reload(struct seat *seat, const struct group_settings *old);
void sinks_reloaded(struct agent *agent, const struct reload_report *report);
void sinks_leave(struct seat *seat);
bool sinks_are_busy(const struct agent *agent);
void sinks_part(struct seat *seat);
void sinks_stop(struct agent *agent);
void sinks_free(struct agent *agent);

#endif
