// SPDX-License-Identifier: MIT
// Shards: work items that the nodes of a group divide evenly (doc/optional/shards.md).
//
// - ACTOR_EVENT_SHARD: this node may work on a shard. `shard` is its name, `shard_number` its
//   position in the layout from 0, and `epoch` a fencing token that grows with each new owner. The
//   right lasts until `until_ns`, unless it is renewed.
// - ACTOR_EVENT_UNSHARD: that work must stop. It has `shard`, `shard_number` and `epoch`, and the
//   `reason` handover, disabled, conflict, lease, link or stop.
// - ACTOR_EVENT_SHARDS: this node's `owned` shards have changed or were renewed. `until_ns` also
//   applies to retained shards, unless their time had passed, and is 0 if there are none.
#ifndef ASYNCACTOR_SHARDING_H
#define ASYNCACTOR_SHARDING_H

#include <asyncactor/actor.h>

#ifdef __cplusplus
extern "C" {
#endif

// Makes this node take its part of the group's shards. `layout` is a count from 1 to 1024, or names
// separated by commas, and must be the same on all nodes. With NULL, the node hands its shards over
// and takes no more, as it does while disabled. ACTOR_EVENT_SHARD and ACTOR_EVENT_UNSHARD report
// each change. Returns ACTOR_ESTATE for another layout while the node owns shards. Logs the cause
// of ACTOR_EINVAL and of ACTOR_EUNSUPPORTED (Serf, or a group that uses Raft).
int actor_set_shards(struct actor *actor, const char *layout);
// Returns NULL if `layout` is valid, else a static message. Sets `*count`, unless that is NULL.
const char *actor_shards_check(const char *layout, uint32_t *count);

// By default, another node may start a shard once the callback for ACTOR_EVENT_UNSHARD has
// returned, and the longest step that actor_shard_may_act() has ever allowed has passed. In a move,
// the event comes that much earlier, by at most a gap. With `retain`, the shard instead stays with
// this node until actor_release_shard(), or until the last reported `until_ns` passes. Use this for
// work that has no short steps. actor_release_shard() has no effect before that event, and returns
// ACTOR_EINVAL for an unknown shard.
int actor_retain_shards(struct actor *actor, bool retain);
int actor_release_shard(struct actor *actor, uint32_t shard);

// actor_shard_until() returns when this node's right to work on the shard expires unless renewed,
// or 0 if it has none. actor_shard_may_act() returns whether that right lasts for `for_ns` more.
// If so, no other node starts the shard in that time, unless this program releases it. Any thread
// may call these two, and they take no lock.
int64_t actor_shard_until(const struct actor *actor, uint32_t shard);
bool actor_shard_may_act(const struct actor *actor, uint32_t shard, int64_t for_ns);

// Returns the number of the shard, below `count`, to which a key belongs. The result is the same on
// all hosts and in all releases; rule N0 has test vectors. Returns 0 if `count` is 0.
uint32_t actor_shard_of(const void *key, size_t len, uint32_t count);

// Calls `tell`, unless it is NULL, for each shard in order. `owner` is NULL for a vacant shard. The
// strings are valid during the call. Returns the count, which is 0 before actor_set_shards().
typedef void actor_shard_fn(void *context, uint32_t shard, const char *name, const char *owner);
uint32_t actor_shard_owners(const struct actor *actor, actor_shard_fn *tell, void *context);

#ifdef __cplusplus
}
#endif

#endif
