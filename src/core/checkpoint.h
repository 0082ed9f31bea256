// SPDX-License-Identifier: MIT
// Checkpoints: the engine's whole state as bytes, from which a restored engine makes the same
// decisions. The format is machine-independent and changes only with engine_state.h and nodes.h.
#ifndef CORE_CHECKPOINT_H
#define CORE_CHECKPOINT_H

#include "engine.h"

// Identifies the checkpoint format by a hash of all field names and array sizes.
uint64_t checkpoint_format_hash(void);

// Writes a checkpoint, between steps. Returns its length, or 0 if `size` is too small. A checkpoint
// takes about 500 bytes, plus 100 per known node.
size_t checkpoint_write(const struct engine *engine, uint8_t *bytes, size_t size);

// Restores an engine from a checkpoint. `memory` must be zeroed and sized for the original engine's
// capacity; use ENGINE_NODES_MAX for a checkpoint of unknown origin. Returns NULL for invalid
// bytes. Each field is range-checked on its own, so the engine stays within its memory, but
// inconsistent fields may still fail an assertion later. `shards` is as for shards_attach().
struct engine *checkpoint_read(void *memory, void *shards, const uint8_t *bytes, size_t len,
                               uint32_t (*get_random)(void *context), void *random_context);

// Time of the last step; INT64_MIN before the first step.
int64_t checkpoint_time_ns(const struct engine *engine);

#endif
