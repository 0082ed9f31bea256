// SPDX-License-Identifier: MIT
// Holds each of this node's shards until its hooks and its command have stopped (rule N5).
// A group's shards come from the setting `shards`, or from one runner (`actorctl run --shards`).
#ifndef SERVICE_AGENT_FAILOVER_SHARD_HOLDER_H
#define SERVICE_AGENT_FAILOVER_SHARD_HOLDER_H

#include "daemon/agent/module.h"

#include <jansson.h>

enum { SHARD_RUNNER_ID_MAX = 32 };

struct shard_client {
    char id[SHARD_RUNNER_ID_MAX + 1];
    struct stream *connection;
};

// Whether no runner is registered, and the shards of the last one have been released.
bool shard_holder_is_free(const struct agent_group *group);

// Registers a runner in a free group, which then gets the events about its shards. Returns false if
// out of memory.
bool shard_holder_register(struct agent_group *group, const struct shard_client *client);
bool shard_holder_has_runner(const struct agent_group *group, const char *id);

// Handles a report of the registered runner. `stopped` has pairs of a shard and its epoch, whose
// commands have stopped, and `all_failing` the shards in a crash loop. With `left`, all commands
// have stopped, and the registration ends.
void shard_holder_report(struct agent_group *group, const json_t *report);

// Whether this node has hooks or a runner for shards.
bool shard_holder_has_program(const struct agent_group *group);

// If the shard's owner has lately reported that its work keeps failing, returns the name that it
// gave, which is "" if it gave only the number. Otherwise returns NULL.
const char *shard_holder_failing(const struct agent_group *group, uint32_t shard, int64_t now_ns);

// Returns why this host cannot run the shards of its `service`, or NULL.
const char *shard_holder_obstacle(const struct agent_group *group);

// Has the runner restart its commands. Returns an error, or NULL.
const char *shard_holder_restart(const struct agent_group *group);
bool shard_holder_is_restarting(const struct agent_group *group);

bool shard_holder_are_all_owned(const struct agent_group *group);

// Call when a runner's connection has closed.
void shard_holder_disconnect(struct agent *agent, const void *connection);

// Returns a new object with the names and owners of the shards, or JSON null without shards.
json_t *shard_holder_json(const struct agent_group *group);

#endif
