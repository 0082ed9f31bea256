// SPDX-License-Identifier: MIT
// The flight recorder: retains an engine's most recent steps for replay. Steps are stored in two
// alternating segments of up to 1,000 steps, so a complete segment is always
// available. Each segment starts with a checkpoint of the engine. Recording uses a single
// allocation, whose pages are touched only as they fill.
#ifndef LIB_RECORDER_RECORDER_H
#define LIB_RECORDER_RECORDER_H

#include "step.h"

enum {
    RECORDER_SEGMENT_STEPS = 1000,
    RECORDER_SEGMENT_BYTES = 256 * 1024,    // buffer for the steps; may fill before the step limit
    RECORDER_CHECKPOINT_BYTES = 192 * 1024, // enough for an engine that knows about 2,000 nodes
};

struct recorder;

struct recorder *recorder_new(void); // NULL: out of memory
void recorder_free(struct recorder *recorder);

// Call before a step. The data that the input points to must stay valid until recorder_end().
// `received` is used only for INPUT_MESSAGE.
void recorder_begin(struct recorder *recorder, const struct engine *engine,
                    const struct input *input, const struct received_packet *received);
// Call during a step, for each random number that the engine consumes.
void recorder_add_random(struct recorder *recorder, uint32_t number);
// Call after the step.
void recorder_end(struct recorder *recorder, const struct engine *engine,
                  const struct effects *effects);

// Receives one line of a record, including the newline.
typedef void recorder_write_fn(void *context, const char *line, size_t len);

// Dumps the record: a header line with the checkpoint, group and node, then one line per step.
// Returns false if the checkpoint was too large to store or memory ran out.
bool recorder_dump(const struct recorder *recorder, const char *group, const char *node,
                   recorder_write_fn *write, void *context);

#endif
