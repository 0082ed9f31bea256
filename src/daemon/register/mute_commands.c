// SPDX-License-Identifier: MIT
#include "mute_commands.h"

#include "daemon/journal/segments.h"
#include "group_register.h"
#include "register_query.h"

bool mutes_begin(struct agent_group *group, const char *const *names, size_t count, int64_t for_ms)
{
    struct group_register *self = group->names;
    if (!mute_table_reserve(&self->mutes.table, names, count)) {
        return false;
    }
    const struct mute_input input = {
        .type = MUTE_INPUT_MUTE, .names = names, .count = count, .for_ms = for_ms};
    register_wake_by(self, mute_driver_step(self, input));
    return true;
}

size_t mutes_end(struct agent_group *group, const char *const *names, size_t count)
{
    struct group_register *self = group->names;
    size_t muted = 0;
    for (size_t i = 0; i < count; i++) {
        muted += register_is_muted(group, names[i]);
    }
    if (muted == 0) {
        return 0;
    }
    const struct mute_input input = {.type = MUTE_INPUT_UNMUTE, .names = names, .count = count};
    register_wake_by(self, mute_driver_step(self, input));
    return muted;
}

const struct mute_table *mutes_of(const struct agent_group *group)
{
    return &group->names->mutes.table;
}

enum stored_record_state register_commands_state(const struct agent_group *group)
{
    const struct group_register *self = group->names;
    const enum stored_record_state mutes = stored_record_state(&self->mute_file.record);
    if (mutes == STORED_RECORD_NO_DIRECTORY) {
        return mutes;
    }
    if (self->mute_file.version != self->mutes.table.version) {
        return STORED_RECORD_WRITING;
    }

    switch (segments_flush_to(journal_segments(group->journal), self->forgotten_end)) {
    case ATOMIC_FILE_WRITING:
        return STORED_RECORD_WRITING;
    case ATOMIC_FILE_FAILED:
        return STORED_RECORD_FAILED;
    case ATOMIC_FILE_WRITTEN:
        break;
    }
    return mutes;
}
