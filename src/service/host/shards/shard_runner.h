// SPDX-License-Identifier: MIT
// The main loop of `actorctl run --shards`, which runs one command for each of this node's shards.
// Each command has its own supervisor (ctl/run/supervisor.h).
#ifndef SERVICE_HOST_SHARDS_SHARD_RUNNER_H
#define SERVICE_HOST_SHARDS_SHARD_RUNNER_H

#include "base/format/shard_layout.h"
#include "ctl/run/runner.h"

// `text` is the source of `layout`. Uses `group`, `grace_ns` and `task` of the settings, and
// returns actorctl's exit status. `program` is that of a declared service, or NULL. With it, the
// runner never exits for failing commands, and takes no shards while the program is missing.
int run_shards(const struct agent *agent, const struct run_settings *settings,
               const struct shard_layout *layout, const char *text, const char *program);

#endif
