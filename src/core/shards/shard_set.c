// SPDX-License-Identifier: MIT
#include "shard_set.h"

static uint64_t bit_of(uint32_t shard)
{
    return UINT64_C(1) << shard % 64;
}

bool shard_set_has(const struct shard_set *set, uint32_t shard)
{
    return (set->words[shard / 64] & bit_of(shard)) != 0;
}

void shard_set_add(struct shard_set *set, uint32_t shard)
{
    set->words[shard / 64] |= bit_of(shard);
}

void shard_set_remove(struct shard_set *set, uint32_t shard)
{
    set->words[shard / 64] &= ~bit_of(shard);
}

void shard_set_merge(struct shard_set *set, const struct shard_set *other)
{
    for (int i = 0; i < SHARD_WORDS; i++) {
        set->words[i] |= other->words[i];
    }
}

void shard_set_fill(struct shard_set *set)
{
    memset(set, 0xff, sizeof *set);
}

uint32_t shard_set_next(const struct shard_set *set, uint32_t from)
{
    for (; from < SHARDS_MAX; from = (from / 64 + 1) * 64) {
        uint64_t rest = set->words[from / 64] >> from % 64;
        if (rest != 0) {
            return from + (uint32_t)__builtin_ctzll(rest);
        }
    }
    return SHARDS_MAX;
}

uint32_t shard_set_count(const struct shard_set *set)
{
    uint32_t count = 0;
    for (int i = 0; i < SHARD_WORDS; i++) {
        count += set->words[i] != 0 ? (uint32_t)__builtin_popcountll(set->words[i]) : 0;
    }
    return count;
}

bool shard_set_is_empty(const struct shard_set *set)
{
    return !shard_set_intersects(set, set);
}

bool shard_set_equal(const struct shard_set *a, const struct shard_set *b)
{
    return memcmp(a, b, sizeof *a) == 0;
}

bool shard_set_intersects(const struct shard_set *a, const struct shard_set *b)
{
    uint64_t common = 0;
    for (int i = 0; i < SHARD_WORDS; i++) {
        common |= a->words[i] & b->words[i];
    }
    return common != 0;
}

struct shard_set shard_set_decode(struct shard_bitmap bitmap)
{
    struct shard_set set = {0};
    for (size_t i = 0; i < bitmap.len; i++) {
        set.words[i / 8] |= (uint64_t)bitmap.bytes[i] << i % 8 * 8;
    }
    return set;
}

struct shard_bitmap shard_set_encode(const struct shard_set *set, uint8_t bytes[SHARD_BITMAP_MAX])
{
    size_t len = 0;
    for (size_t i = 0; i < SHARD_BITMAP_MAX; i++) {
        bytes[i] = (uint8_t)(set->words[i / 8] >> i % 8 * 8);
        len = bytes[i] != 0 ? i + 1 : len;
    }
    return (struct shard_bitmap){bytes, len};
}
