// SPDX-License-Identifier: MIT
// Sets of shards, and their form on the wire (rule N0).
#ifndef CORE_SHARDS_SHARD_SET_H
#define CORE_SHARDS_SHARD_SET_H

#include "core/base/message.h"

enum { SHARD_WORDS = SHARDS_MAX / 64 };

struct shard_set {
    uint64_t words[SHARD_WORDS];
};

// Visits the members in ascending order. The body may remove the current one.
#define FOR_EACH_SHARD(shard, set)                                      \
    for (uint32_t shard = shard_set_next(set, 0); (shard) < SHARDS_MAX; \
         (shard) = shard_set_next(set, (shard) + 1))

bool shard_set_has(const struct shard_set *set, uint32_t shard);
void shard_set_add(struct shard_set *set, uint32_t shard);
void shard_set_remove(struct shard_set *set, uint32_t shard);
void shard_set_merge(struct shard_set *set, const struct shard_set *other);
void shard_set_fill(struct shard_set *set);

// Returns the lowest member that is at least `from`, or SHARDS_MAX.
uint32_t shard_set_next(const struct shard_set *set, uint32_t from);
uint32_t shard_set_count(const struct shard_set *set);
bool shard_set_is_empty(const struct shard_set *set);
bool shard_set_equal(const struct shard_set *a, const struct shard_set *b);
bool shard_set_intersects(const struct shard_set *a, const struct shard_set *b);

struct shard_set shard_set_decode(struct shard_bitmap bitmap);
// The result borrows `bytes`, and has no trailing zeros.
struct shard_bitmap shard_set_encode(const struct shard_set *set, uint8_t bytes[SHARD_BITMAP_MAX]);

#endif
