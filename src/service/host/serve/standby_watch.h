// SPDX-License-Identifier: MIT
// The standby process of a service. While this node does not lead, it probes the resources and
// stops those that run.
#ifndef SERVICE_HOST_SERVE_STANDBY_WATCH_H
#define SERVICE_HOST_SERVE_STANDBY_WATCH_H

#include "ctl/run/runner.h"
#include "service.h"

// Forks the standby process, which ends on SIGTERM and with its parent. Unless `settings` is NULL,
// it keeps a runner with these settings alive while this host can run all resources. Returns the
// pid, or -1 with errno.
pid_t standby_watch_start(struct service *service, const struct agent *agent,
                          const struct run_settings *settings);

// The same for a service with shards, which has no standby: the process runs `command`, its only
// resource, for each shard. A second SIGTERM kills the commands.
pid_t standby_watch_start_shards(const struct service *service, const struct agent *agent,
                                 json_t *command);

#endif
