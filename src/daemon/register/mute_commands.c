// SPDX-License-Identifier: MIT
#include "mute_commands.h"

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
