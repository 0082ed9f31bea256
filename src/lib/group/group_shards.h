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
    struct send_window windows[SHARD_WINDOWS]; // of the latest `shards` messages
    unsigned sent;
    int64_t accepted_ns;  // as in struct actor, for a `shards` message
    max_align_t memory[]; // for shards_attach()
};

// Publishes the working shards for actor_shard_may_act().
void group_shards_publish(struct actor *actor);

// Delivers the events `unshard`, `shard` and `shards`, in this order.
void group_shards_emit(struct actor *actor, const struct shard_report *report);

// Call just before a `shards` message of the step at `now_ns` is passed to the transport.
void group_shards_note_send(struct actor *actor, int64_t now_ns);

// Applies send_window_correct() for the `shards` messages.
int64_t group_shards_correct_ack(const struct actor *actor, int64_t acked_ns);

#endif
