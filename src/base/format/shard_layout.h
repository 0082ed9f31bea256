// SPDX-License-Identifier: MIT
// The layout of a group's shards as users write it: a count, or names separated by commas. Also the
// function that maps a key to its shard (rule N0).
#ifndef BASE_FORMAT_SHARD_LAYOUT_H
#define BASE_FORMAT_SHARD_LAYOUT_H

#include <stddef.h>
#include <stdint.h>

enum { SHARD_LAYOUT_COUNT_MAX = 1024, SHARD_LAYOUT_TEXT_MAX = 4096, SHARD_NAME_MAX = 64 };

struct shard_layout {
    int64_t id; // `layout` on the wire
    uint32_t count;
    uint16_t starts[SHARD_LAYOUT_COUNT_MAX]; // of each shard's name in `names`
    char names[SHARD_LAYOUT_TEXT_MAX + 1];
};

// Returns NULL, or a static message that states the allowed form.
const char *shard_layout_parse(struct shard_layout *layout, const char *text);

// With a count, a shard's name is its number, from 0.
const char *shard_layout_name(const struct shard_layout *layout, uint32_t shard);

// `count` must not be 0.
uint32_t shard_of_key(const void *key, size_t len, uint32_t count);

#endif
