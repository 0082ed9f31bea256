// SPDX-License-Identifier: MIT
// Shards: a fixed set of work items, which the nodes divide evenly without a coordinator (rules N1
// to N9). The rules read the engine's link state, parameters and pauses, and affect no other role.
#ifndef CORE_SHARDS_SHARDS_H
#define CORE_SHARDS_SHARDS_H

#include "core/engine.h"
#include "shard_set.h"

enum shard_reason {
    SHARD_HANDOVER, // another node is ready to take the shard (rule N5)
    SHARD_DISABLED, // this node is disabled, unhealthy, or has no program
    SHARD_CONFLICT, // another node owns the shard too (rule N6)
    SHARD_LEASE,    // `until` has passed (rules N3, N9)
    SHARD_LINK,
    SHARD_STOP,
};

// The contents of EVENT_SHARDS, which follows each change and each renewal.
struct shard_report {
    struct shard_set started, stopped; // disjoint
    uint8_t reasons[SHARDS_MAX];       // an enum shard_reason for each shard in `stopped`
    uint32_t owned;                    // the number of shards on which this node may work
    int64_t until_ns;                  // also covers shards that are still stopping; 0: no shards
};

#if CORE_HAS_LEASE
// An engine ignores INPUT_SHARDS unless it has been given zeroed memory of shards_bytes(), which
// must outlive it. A NULL `memory` takes it away again.
size_t shards_bytes(void);
void shards_attach(struct engine *e, void *memory);

// For the engine: call after the other rules have handled the input.
void shards_step(struct engine *e, const struct input *input, struct effects *fx);
int64_t shards_due_ns(const struct engine *e);
#else
#define shards_step(e, input, fx) (void)0
#define shards_due_ns(e) NEVER
#endif

// The queries need an engine that has had INPUT_SHARDS, and are valid as of the last step.

// The shards on which this node may work, and until when.
const struct shard_set *shards_working(const struct engine *e);
int64_t shards_until_ns(const struct engine *e);
int64_t shards_epoch(const struct engine *e, uint32_t shard);

// Whether this node lists no shard as its own, so that it may change its layout.
bool shards_are_released(const struct engine *e);

// Returns the node that lists the shard as its own and is not overdue, or NAME_NONE.
struct name shards_owner(const struct engine *e, uint32_t shard, int64_t now_ns);

// Returns the number of members (rule N7), including this node if it is ready.
uint32_t shards_members(const struct engine *e, int64_t now_ns);

// Returns a node that uses another layout and is not overdue, or NAME_NONE.
struct name shards_other_layout(const struct engine *e, int64_t now_ns);

const char *shard_reason_text(enum shard_reason reason);

#endif
