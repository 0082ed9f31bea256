// SPDX-License-Identifier: MIT
#include "group_shards.h"

_Static_assert((int)SHARD_LAYOUT_COUNT_MAX == (int)SHARDS_MAX, "the limits on shards must agree");

// The sets are stored before the time, and read after it. A reader therefore never combines a lost
// shard with a later lease. group_shards_note_step() needs sequential consistency for the sets.
void group_shards_publish(struct actor *actor)
{
    struct group_shards *shards = actor->shards;
    if (shards == NULL) {
        return;
    }
    const struct shard_set *working = shards_working(actor->engine);
    for (int i = 0; i < SHARD_WORDS; i++) {
        atomic_store(&shards->working[i], working->words[i]);
    }
    atomic_store_explicit(&shards->until_ns, shards_until_ns(actor->engine), memory_order_release);
}

void group_shards_note_step(struct group_shards *shards, int64_t step_ns)
{
    int64_t longest_ns = atomic_load(&shards->step_ns);
    while (step_ns > longest_ns) {
        if (atomic_compare_exchange_weak(&shards->step_ns, &longest_ns, step_ns)) {
            return;
        }
    }
}

bool group_shards_take_input(struct actor *actor, int64_t now_ns, struct input *input)
{
    struct group_shards *shards = actor->shards;
    if (shards == NULL || atomic_load(&shards->step_ns) == shards->engine_step_ns) {
        return false;
    }
    shards->engine_step_ns = atomic_load(&shards->step_ns);
    *input = (struct input){
        .type = INPUT_SHARD_STEP, .now_ns = now_ns, .span_ns = shards->engine_step_ns};
    return true;
}

static void emit_shard(struct actor *actor, uint32_t shard, struct actor_event event)
{
    event.shard = shard_layout_name(&actor->shards->layout, shard);
    event.shard_number = shard;
    event.epoch = (uint64_t)shards_epoch(actor->engine, shard);
    events_emit_other(&actor->listener, &event);
}

void group_shards_emit(struct actor *actor, const struct shard_report *report)
{
    actor->shards->is_reporting = true;
    FOR_EACH_SHARD (shard, &report->stopped) {
        const char *reason = shard_reason_text(
            actor->link->shutdown ? SHARD_STOP : (enum shard_reason)report->reasons[shard]);
        emit_shard(actor, shard,
                   (struct actor_event){.type = ACTOR_EVENT_UNSHARD, .reason = reason});
    }
    FOR_EACH_SHARD (shard, &report->started) {
        emit_shard(actor, shard,
                   (struct actor_event){.type = ACTOR_EVENT_SHARD, .until_ns = report->until_ns});
    }
    actor->shards->is_reporting = false;
    events_emit_other(&actor->listener, &(struct actor_event){.type = ACTOR_EVENT_SHARDS,
                                                              .owned = report->owned,
                                                              .until_ns = report->until_ns});
}

void group_shards_note_send(struct actor *actor, int64_t now_ns)
{
    struct group_shards *shards = actor->shards;
    shards->windows[shards->sent++ % SHARD_WINDOWS] =
        (struct send_window){now_ns, clock_boottime_ns()};
}

int64_t group_shards_correct_ack(const struct actor *actor, int64_t acked_ns)
{
    const struct group_shards *shards = actor->shards;
    for (int i = 0; shards != NULL && i < SHARD_WINDOWS; i++) {
        acked_ns = send_window_correct(shards->windows[i], acked_ns);
    }
    return acked_ns;
}
