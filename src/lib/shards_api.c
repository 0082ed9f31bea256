// SPDX-License-Identifier: MIT
// The public calls for shards.
#include "asyncactor/sharding.h"
#include "lib/group/group_shards.h"
#include "lib/link/packet.h"

#include <stdlib.h>

// A `shards` message without its two sets has at most this many bytes.
enum { MESSAGE_BASE_BYTES = 112 + NAME_MAX_BYTES };

const char *actor_shards_check(const char *layout, uint32_t *count)
{
    struct shard_layout parsed;
    const char *problem = shard_layout_parse(&parsed, layout != NULL ? layout : "");
    if (count != NULL) {
        *count = problem == NULL ? parsed.count : 0;
    }
    return problem;
}

uint32_t actor_shard_of(const void *key, size_t len, uint32_t count)
{
    return count > 0 && (key != NULL || len == 0) ? shard_of_key(key, len, count) : 0;
}

// Serf gossips with unbounded delay, and limits the rate of messages.
static const char *find_obstacle(const struct actor *actor, uint32_t count)
{
    const struct actor_link *link = actor->link;
    for (unsigned i = 0; i < link->config.transport_count; i++) {
        if (link->slots[i].ops->encoding == ACTOR_TRANSPORT_MSGPACK) {
            return "Serf cannot carry shards; use MQTT or UDP";
        }
    }
    if (actor->station != NULL) {
        return "a station has no shards, because it knows no members";
    }
    if (actor->election_ops != NULL) {
        return "a strict group has no shards; use its locks, or another group";
    }
    return actor->views[0] == '\0' ||
                   packet_max(link, actor->views) < MESSAGE_BASE_BYTES + 2 * (count / 8 + 1)
               ? "this transport cannot carry the messages of so many shards"
               : NULL;
}

static int open_shards(struct actor *actor, const struct shard_layout *layout)
{
    struct group_shards *shards = actor->shards;
    const char *obstacle = find_obstacle(actor, layout->count);
    if (obstacle != NULL) {
        link_log(actor->link, ACTOR_LOG_ERROR, "%s: %s", actor->group, obstacle);
        return ACTOR_EUNSUPPORTED;
    }
    if (shards == NULL) {
        shards = calloc(1, sizeof *shards + shards_bytes());
        if (shards == NULL) {
            return ACTOR_ENOMEM;
        }
        shards_attach(actor->engine, shards->memory);
        actor->shards = shards;
    }
    if (shards->layout.id != layout->id) {
        if (shards->is_reporting || !shards_are_released(actor->engine)) {
            return ACTOR_ESTATE;
        }
        shards->layout = *layout;
    }
    return ACTOR_OK;
}

int actor_set_shards(struct actor *actor, const char *layout)
{
    struct shard_layout parsed;
    if (actor == NULL) {
        return ACTOR_EINVAL;
    }
    LINK_LOCK_SCOPE(actor->link);
    if (layout != NULL) {
        const char *problem = shard_layout_parse(&parsed, layout);
        if (problem != NULL) {
            link_log(held, ACTOR_LOG_ERROR, "%s: shards: %s", actor->group, problem);
            return ACTOR_EINVAL;
        }
        int error = open_shards(actor, &parsed);
        if (error != ACTOR_OK) {
            return error;
        }
    }
    if (actor->shards != NULL) {
        actor->shards->has_program = layout != NULL;
        group_request(actor, REQUEST_SHARDS);
    }
    return ACTOR_OK;
}

int actor_retain_shards(struct actor *actor, bool retain)
{
    if (actor == NULL) {
        return ACTOR_EINVAL;
    }
    LINK_LOCK_SCOPE(actor->link);
    // A program that stops retaining releases all steps that it was allowed until now.
    if (actor->retains_shards && !retain && actor->shards != NULL) {
        atomic_store(&actor->shards->step_ns, 0);
    }
    actor->retains_shards = retain;
    if (actor->shards != NULL) {
        group_request(actor, REQUEST_SHARDS);
    }
    return ACTOR_OK;
}

int actor_release_shard(struct actor *actor, uint32_t shard)
{
    if (actor == NULL) {
        return ACTOR_EINVAL;
    }
    LINK_LOCK_SCOPE(actor->link);
    if (actor->shards == NULL || shard >= actor->shards->layout.count) {
        return ACTOR_EINVAL;
    }
    shard_set_add(&actor->shards->released, shard);
    group_request(actor, REQUEST_SHARD_RELEASE);
    return ACTOR_OK;
}

int64_t actor_shard_until(const struct actor *actor, uint32_t shard)
{
    const struct group_shards *shards = actor != NULL ? actor->shards : NULL;
    if (shards == NULL || shard >= SHARDS_MAX) {
        return 0;
    }
    int64_t until_ns = atomic_load_explicit(&shards->until_ns, memory_order_acquire);
    uint64_t word = atomic_load(&shards->working[shard / 64]);
    return (word >> shard % 64 & 1) != 0 && clock_boottime_ns() < until_ns ? until_ns : 0;
}

static bool has_time_for(const struct actor *actor, uint32_t shard, int64_t for_ns)
{
    int64_t until_ns = actor_shard_until(actor, shard);
    return for_ns >= 0 && for_ns < until_ns && clock_boottime_ns() < until_ns - for_ns;
}

bool actor_shard_may_act(const struct actor *actor, uint32_t shard, int64_t for_ns)
{
    if (!has_time_for(actor, shard, for_ns)) {
        return false;
    }
    group_shards_note_step(actor->shards, for_ns);

    // The link's thread may have stopped the shard meanwhile, without knowing of this step.
    return has_time_for(actor, shard, for_ns);
}

static const char *copy_name(char to[NAME_MAX_BYTES + 1], struct name name)
{
    if (name_is_none(name)) {
        return NULL;
    }
    memcpy(to, name.text, name.len);
    to[name.len] = '\0';
    return to;
}

uint32_t actor_shard_owners(const struct actor *actor, actor_shard_fn *tell, void *context)
{
    if (actor == NULL) {
        return 0;
    }
    LINK_LOCK_SCOPE(actor->link);
    const struct group_shards *shards = actor->shards;
    uint32_t count = shards != NULL ? shards->layout.count : 0;
    int64_t now_ns = clock_boottime_ns();
    bool was_busy = link_begin_callback(held);
    for (uint32_t shard = 0; shard < count && tell != NULL; shard++) {
        char owner[NAME_MAX_BYTES + 1];
        tell(context, shard, shard_layout_name(&shards->layout, shard),
             copy_name(owner, shards_owner(actor->engine, shard, now_ns)));
    }
    link_end_callback(held, was_busy);
    link_run_deferred(held);
    return count;
}

uint32_t actor_shard_members(const struct actor *actor)
{
    if (actor == NULL) {
        return 0;
    }
    LINK_LOCK_SCOPE(actor->link);
    return actor->shards != NULL ? shards_members(actor->engine, clock_boottime_ns()) : 0;
}

int actor_other_layout(const struct actor *actor, char *name, size_t size)
{
    if (actor == NULL || name == NULL || size <= NAME_MAX_BYTES) {
        return ACTOR_EINVAL;
    }
    LINK_LOCK_SCOPE(actor->link);
    const struct name other =
        actor->shards != NULL ? shards_other_layout(actor->engine, clock_boottime_ns()) : NAME_NONE;
    name[0] = '\0';
    copy_name(name, other);
    return (int)other.len;
}
