// SPDX-License-Identifier: MIT
// The stored mutes of a group, in GROUP+NODE.mutes (doc/protocol/presence.md, "Mutes").
#ifndef DAEMON_REGISTER_MUTE_FILE_H
#define DAEMON_REGISTER_MUTE_FILE_H

#include "daemon/agent/stored_record.h"
#include "presence/mutes/mute_table.h"

struct mute_file {
    struct stored_record record;
    uint64_t version;   // of the table, at the last write
    int64_t written_ns; // 0: the next write needs no pause
    int64_t renew_ns;   // when the file is written without a change; 0: never
};

// Restores the stored mutes into the table.
void mute_file_open(struct mute_file *file, const struct agent_group *group,
                    struct mute_table *table, bool *has_memory);

// Stores the table if it has changed, after a pause since the last write. Returns when to call it
// again.
int64_t mute_file_update(struct mute_file *file, const struct mute_table *table);

#endif
