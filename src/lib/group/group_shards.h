// SPDX-License-Identifier: MIT
// The library's part of a group's shards: their names, the events for the application, and the
// state that other threads read. Every function does nothing for an actor without shards.
#ifndef LIB_GROUP_GROUP_SHARDS_H
#define LIB_GROUP_GROUP_SHARDS_H

#include "base/format/shard_layout.h"
#include "core/shards/shards.h"
#include "group.h"

enum { SHARD_WINDOWS = 16 };

struct group_shards {
    struct shard_layout layout;
    bool has_program;
    bool is_reporting;         // the events of a step are being delivered, with the layout's names
    struct shard_set released; // by the application, and not yet passed to the engine
    _Atomic uint64_t working[SHARD_WORDS];
    _Atomic int64_t until_ns;
    _Atomic int64_t step_ns; // the longest step that actor_shard_may_act() has allowed
    int64_t engine_step_ns;  // as last passed in INPUT_SHARD_STEP
    struct send_window windows[SHARD_WINDOWS]; // of the latest `shards` messages
    unsigned sent;
    int64_t accepted_ns;  // as in struct actor, for a `shards` message
    max_align_t memory[]; // for shards_attach()
};

// Publishes the working shards for actor_shard_may_act().
void group_shards_publish(struct actor *actor);

// Records that a step of this length is about to be allowed. Any thread may call this. If the shard
// is still published afterwards, the engine learns of the step before it releases the shard.
void group_shards_note_step(struct group_shards *shards, int64_t step_ns);

// Writes the input that tells the engine of a new longest step. Returns false if there is none.
bool group_shards_take_input(struct actor *actor, int64_t now_ns, struct input *input);

// Delivers the events `unshard`, `shard` and `shards`, in this order.
void group_shards_emit(struct actor *actor, const struct shard_report *report);

// Call just before a `shards` message of the step at `now_ns` is passed to the transport.
void group_shards_note_send(struct actor *actor, int64_t now_ns);

// Applies send_window_correct() for the `shards` messages.
int64_t group_shards_correct_ack(const struct actor *actor, int64_t acked_ns);

#endif
