// SPDX-License-Identifier: MIT
// The plan, which gives each shard its target (rule N7).
#ifndef CORE_SHARDS_SHARD_PLAN_H
#define CORE_SHARDS_SHARD_PLAN_H

#include "shard_data.h"

enum { SHARD_MEMBERS_MAX = SHARD_RECORDS_MAX + 1 };

// `owns` has the shards of 1 to SHARD_MEMBERS_MAX members, in order, all below `count`. Writes the
// position of each shard's target to `targets`.
void shard_plan(const struct shard_set *const *owns, uint32_t members, uint32_t count,
                uint16_t *targets);

#endif
