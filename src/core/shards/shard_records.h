// SPDX-License-Identifier: MIT
// The table of the other processes' last messages (rule N1).
#ifndef CORE_SHARDS_SHARD_RECORDS_H
#define CORE_SHARDS_SHARD_RECORDS_H

#include "shard_data.h"

struct name shard_record_name(const struct shard_record *record);

// Returns the position at which the process has, or would have, its record.
uint32_t shard_records_position(const struct shard_records *records, struct name name,
                                uint64_t nonce);

// Returns the record of the process, which is zeroed if it is new. If the table is full, the record
// that ends first makes room, and `*evicted_ns` receives its end.
struct shard_record *shard_records_get(struct shard_records *records, struct name name,
                                       uint64_t nonce, int64_t *evicted_ns);

// Removes the records that have ended.
void shard_records_expire(struct shard_records *records, int64_t now_ns);

// Adds the shards that the record blocks for a node with this layout to `blocked`.
void shard_record_block(const struct shard_record *record, int64_t layout,
                        struct shard_set *blocked);

#endif
