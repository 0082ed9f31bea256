// SPDX-License-Identifier: MIT
// Runs presence/mutes on the group's application messages.
#include "group_register.h"

#include <stdlib.h>
#include <sys/param.h>

static void tell(void *context, const uint8_t *message, size_t len)
{
    const struct group_register *self = context;
    actor_tell(self->group->actor, message, len);
}

static void note_taken(void *context, const struct mute_entry *entry)
{
    struct group_register *self = context;
    mute_log_add(&self->mute_log, entry, self->mutes.facts.now.ns);
}

static void *allocate(size_t size)
{
    return calloc(1, size);
}

int64_t mute_driver_step(struct group_register *self, struct mute_input input)
{
    const struct member_facts *facts = &self->members.facts;
    self->mutes.facts = (struct mute_facts){.now = register_now(),
                                            .gap_ns = facts->gap_ns,
                                            .tell_max = facts->tell_max,
                                            .agent_rank = self->members.agent_rank,
                                            .is_linked = facts->is_linked,
                                            .is_observer = facts->is_observer};
    if (input.count > 0) {
        uint8_t random = 0;
        uv_random(NULL, NULL, &random, sizeof random, 0, NULL);
        input.origin = mute_log_origin(facts->self, random);
    }
    const int64_t next_ns = mute_exchange_step(&self->mutes, &input);
    // A command may be the last thing before the host is switched off, so its file does not wait.
    // For a large fleet, each of the two takes enough of one turn of the loop.
    if (input.count > 0 || input.type == MUTE_INPUT_STOP) {
        self->mute_file.written_ns = 0;
    }
    if (input.count > 0) {
        return self->mutes.facts.now.ns;
    }
    const int64_t store_ns = mute_file_update(&self->mute_file, &self->mutes.table);
    const int64_t log_ns = mute_log_flush(&self->mute_log, self->group, self->mutes.facts.now.ns);
    return MIN(next_ns, MIN(store_ns, log_ns));
}

int64_t mute_driver_event(struct group_register *self, const struct actor_event *event)
{
    if (event->type == ACTOR_EVENT_LINK_UP || event->type == ACTOR_EVENT_LINK_DOWN) {
        return mute_driver_step(self, (struct mute_input){.type = MUTE_INPUT_TIMER});
    }
    if (event->type != ACTOR_EVENT_JOIN) {
        return REGISTER_NEVER;
    }
    // A member without an announcement may yet turn out to be an agent.
    const struct register_entry *entry = register_find(&self->members.names, event->member);
    if (entry != NULL && entry->details != NULL && !entry->row.is_actord) {
        return REGISTER_NEVER;
    }
    return mute_driver_step(self, (struct mute_input){.type = MUTE_INPUT_JOIN});
}

// The alarm at the end of a mute would be lost if the name were dropped at that moment.
bool mute_driver_keeps(const struct group_register *self, const char *name)
{
    enum { WEEK_S = 604800 }; // with `forget = never`, a full register needs the room at some time
    const struct mute_table *table = &self->mutes.table;
    const struct mute *mute = mute_table_find(table, register_key(name), name);
    if (mute == NULL) {
        return false;
    }
    if (!mute->has_ended) {
        return true;
    }
    const int64_t forget_ns = MIN(self->group->agent->settings->forget_ns, WEEK_S * NS_PER_S);
    return table->now.ms - mute->until_ms < forget_ns / NS_PER_MS;
}

void mute_driver_open(struct group_register *self, bool *has_memory)
{
    struct mute_table *table = &self->mutes.table;
    self->mutes.tell = tell;
    self->mutes.context = self;
    table->allocate = allocate;
    table->capacity = MUTES_MAX;
    uv_random(NULL, NULL, &table->seed, sizeof table->seed, 0, NULL);
    mute_table_advance(table, register_now());
    mute_file_open(&self->mute_file, self->group, table, has_memory);
    table->taken = note_taken;
    table->context = self;
}

void mute_driver_close(struct group_register *self)
{
    stored_record_close(&self->mute_file.record);
    free(self->mutes.table.entries);
}
