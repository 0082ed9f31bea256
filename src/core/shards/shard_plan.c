// SPDX-License-Identifier: MIT
#include "shard_plan.h"

enum { NO_TARGET = UINT16_MAX };

// The remainder goes first to members that would otherwise have to give a shard away.
static void set_quotas(const struct shard_set *const *owns, uint32_t members, uint32_t count,
                       uint32_t *quotas)
{
    uint32_t share = count / members, remainder = count % members;
    for (uint32_t i = 0; i < members; i++) {
        bool is_raised = remainder > 0 && shard_set_count(owns[i]) > share;
        quotas[i] = share + is_raised;
        remainder -= is_raised;
    }
    for (uint32_t i = 0; i < members && remainder > 0; i++) {
        remainder -= quotas[i] == share;
        quotas[i] = share + 1;
    }
}

void shard_plan(const struct shard_set *const *owns, uint32_t members, uint32_t count,
                uint16_t *targets)
{
    uint32_t room[SHARD_MEMBERS_MAX] = {0};
    set_quotas(owns, members, count, room);
    for (uint32_t shard = 0; shard < count; shard++) {
        targets[shard] = NO_TARGET;
    }
    for (uint32_t i = 0; i < members; i++) {
        FOR_EACH_SHARD (shard, owns[i]) {
            if (room[i] > 0 && shard < count && targets[shard] == NO_TARGET) {
                targets[shard] = (uint16_t)i;
                room[i]--;
            }
        }
    }
    for (uint32_t i = 0, shard = 0; i < members; i++) {
        for (; room[i] > 0 && shard < count; shard++) {
            if (targets[shard] == NO_TARGET) {
                targets[shard] = (uint16_t)i;
                room[i]--;
            }
        }
    }
}
