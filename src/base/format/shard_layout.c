// SPDX-License-Identifier: MIT
#include "shard_layout.h"

#include "base/util/hash.h"
#include "base/util/utf8.h"

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>

static uint64_t hash_of(const void *bytes, size_t len)
{
    return murmur_mix(fnv1a(FNV1A_BASIS, bytes, len));
}

uint32_t shard_of_key(const void *key, size_t len, uint32_t count)
{
    return (uint32_t)(hash_of(key, len) % count);
}

const char *shard_layout_name(const struct shard_layout *layout, uint32_t shard)
{
    return layout->names + layout->starts[shard];
}

// A mistyped count such as -1 or 1.5 must not become the name of a single shard.
static bool is_numeric(const char *text)
{
    return text[strspn(text, "0123456789+-.")] == '\0';
}

static const char *parse_count(struct shard_layout *layout, const char *text)
{
    char *end = NULL;
    long count = strtol(text, &end, 10);
    if (*end != '\0' || count < 1 || count > SHARD_LAYOUT_COUNT_MAX) {
        return "must be a count from 1 to 1024, or names separated by commas";
    }
    layout->id = count;
    layout->count = (uint32_t)count;
    for (int i = 0, used = 0; i < count; i++) {
        layout->starts[i] = (uint16_t)used;
        used += 1 + snprintf(layout->names + used, sizeof layout->names - (size_t)used, "%d", i);
    }
    return NULL;
}

static bool is_name(const char *name, size_t len)
{
    for (size_t at = 0, step = 0; at < len; at += step) {
        step = utf8_char_len((const uint8_t *)name + at, len - at);
        if (step == 0 || (uint8_t)name[at] <= ' ' || name[at] == 0x7f) {
            return false;
        }
    }
    return len > 0 && len <= SHARD_NAME_MAX;
}

const char *shard_layout_parse(struct shard_layout *layout, const char *text)
{
    size_t total = strlen(text);
    if (is_numeric(text)) {
        return parse_count(layout, text);
    }
    if (total > SHARD_LAYOUT_TEXT_MAX) {
        return "the names must have at most 4096 bytes in all; use a count instead";
    }
    memcpy(layout->names, text, total + 1);
    // Bit 52 keeps the hash apart from the counts.
    layout->id = (int64_t)(hash_of(text, total) >> 12 | UINT64_C(1) << 52);
    layout->count = 0;
    for (size_t at = 0, len = 0; at <= total; at += len + 1) {
        char *name = layout->names + at;
        len = strcspn(name, ",");
        name[len] = '\0';
        if (!is_name(name, len)) {
            return "a shard's name must be 1 to 64 bytes of UTF-8, without spaces or control "
                   "characters";
        }
        if (layout->count == SHARD_LAYOUT_COUNT_MAX) {
            return "at most 1024 shards are allowed";
        }
        for (uint32_t i = 0; i < layout->count; i++) {
            if (strcmp(shard_layout_name(layout, i), name) == 0) {
                return "a shard is named twice";
            }
        }
        layout->starts[layout->count++] = (uint16_t)at;
    }
    return NULL;
}
