// SPDX-License-Identifier: MIT
// Decides for how long a node of a voting group may own shards without a broker (rule N9).
#ifndef CORE_SHARDS_SHARD_MAJORITY_H
#define CORE_SHARDS_SHARD_MAJORITY_H

#include "shard_data.h"

// Returns when this node loses the majority, or NEVER if it needs none.
int64_t shard_majority_until_ns(const struct engine *e);

// Returns the `for` of a message that is sent now, which is at least `lease_ns`.
int64_t shard_majority_announce(struct shards *s, const struct engine *e, int64_t lease_ns);

// Call with every input. `lease_ns` is the lease of the shards.
void shard_majority_step(struct shards *s, const struct engine *e, const struct input *input,
                         int64_t lease_ns);

#endif
