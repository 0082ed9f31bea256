// SPDX-License-Identifier: MIT
#include "shard_records.h"

struct name shard_record_name(const struct shard_record *record)
{
    return (struct name){record->name, record->name_len};
}

static int compare(const struct shard_record *record, struct name name, uint64_t nonce)
{
    int order = name_compare(shard_record_name(record), name);
    return order != 0 ? order : (record->nonce > nonce) - (record->nonce < nonce);
}

uint32_t shard_records_position(const struct shard_records *records, struct name name,
                                uint64_t nonce)
{
    uint32_t low = 0, high = records->count;
    while (low < high) {
        uint32_t middle = (low + high) / 2;
        if (compare(&records->items[middle], name, nonce) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

static void remove_at(struct shard_records *records, uint32_t at)
{
    struct shard_record *record = &records->items[at];
    memmove(record, record + 1, (--records->count - at) * sizeof *record);
}

static int64_t evict(struct shard_records *records)
{
    uint32_t first = 0;
    for (uint32_t i = 1; i < records->count; i++) {
        first = records->items[i].end_ns < records->items[first].end_ns ? i : first;
    }
    int64_t end_ns = records->items[first].end_ns;
    remove_at(records, first);
    return end_ns;
}

struct shard_record *shard_records_get(struct shard_records *records, struct name name,
                                       uint64_t nonce, int64_t *evicted_ns)
{
    uint32_t at = shard_records_position(records, name, nonce);
    if (at < records->count && compare(&records->items[at], name, nonce) == 0) {
        return &records->items[at];
    }
    if (records->count == SHARD_RECORDS_MAX) {
        *evicted_ns = evict(records);
        at = shard_records_position(records, name, nonce);
    }
    struct shard_record *record = &records->items[at];
    memmove(record + 1, record, (records->count++ - at) * sizeof *record);
    *record = (struct shard_record){.name_len = name.len, .nonce = nonce};
    memcpy(record->name, name.text, name.len);
    return record;
}

void shard_records_expire(struct shard_records *records, int64_t now_ns)
{
    for (uint32_t i = records->count; i-- > 0;) {
        if (now_ns >= records->items[i].end_ns) {
            remove_at(records, i);
        }
    }
}

void shard_record_block(const struct shard_record *record, int64_t layout,
                        struct shard_set *blocked)
{
    if (record->layout == layout) {
        shard_set_merge(blocked, &record->owns);
        shard_set_merge(blocked, &record->wants);
    } else if (!shard_set_is_empty(&record->owns) || !shard_set_is_empty(&record->wants)) {
        shard_set_fill(blocked);
    }
}
