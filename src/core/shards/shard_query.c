// SPDX-License-Identifier: MIT
// The read-only queries of shards.h.
#include "core/base/engine_state.h"
#include "shard_records.h"

const struct shard_set *shards_working(const struct engine *e)
{
    return &e->shards->working;
}

int64_t shards_until_ns(const struct engine *e)
{
    return e->shards->report.until_ns;
}

int64_t shards_epoch(const struct engine *e, uint32_t shard)
{
    return e->shards->items[shard].epoch;
}

bool shards_are_released(const struct engine *e)
{
    return shard_set_is_empty(&e->shards->owns);
}

struct name shards_owner(const struct engine *e, uint32_t shard, int64_t now_ns)
{
    const struct shards *s = e->shards;
    if (shard_set_has(&s->owns, shard) && now_ns < s->until_ns) {
        return e->config.name;
    }
    for (uint32_t i = 0; i < s->records.count; i++) {
        const struct shard_record *record = &s->records.items[i];
        if (record->layout == s->setup.layout && now_ns < record->overdue_ns &&
            shard_set_has(&record->owns, shard)) {
            return shard_record_name(record);
        }
    }
    return NAME_NONE;
}

uint32_t shards_members(const struct engine *e, int64_t now_ns)
{
    const struct shards *s = e->shards;
    uint32_t count = s->is_ready;
    for (uint32_t i = 0; i < s->records.count; i++) {
        const struct shard_record *record = &s->records.items[i];
        count +=
            record->is_ready && record->layout == s->setup.layout && now_ns < record->overdue_ns;
    }
    return count;
}

struct name shards_other_layout(const struct engine *e, int64_t now_ns)
{
    const struct shards *s = e->shards;
    for (uint32_t i = 0; i < s->records.count; i++) {
        const struct shard_record *record = &s->records.items[i];
        if (record->layout != s->setup.layout && now_ns < record->overdue_ns) {
            return shard_record_name(record);
        }
    }
    return NAME_NONE;
}

const char *shard_reason_text(enum shard_reason reason)
{
    static const char *const texts[] = {
        [SHARD_HANDOVER] = "handover", [SHARD_DISABLED] = "disabled", [SHARD_CONFLICT] = "conflict",
        [SHARD_LEASE] = "lease",       [SHARD_LINK] = "link",         [SHARD_STOP] = "stop",
    };
    return texts[reason];
}
