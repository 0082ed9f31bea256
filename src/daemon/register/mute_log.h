// SPDX-License-Identifier: MIT
// Logs the mutes that arrive from other agents, with one line for each command.
#ifndef DAEMON_REGISTER_MUTE_LOG_H
#define DAEMON_REGISTER_MUTE_LOG_H

#include "daemon/agent/module.h"
#include "presence/mutes/mute_table.h"

enum { MUTE_LOG_COMMANDS = 8 };

// Zero-initialize.
struct mute_log {
    int64_t due_ns;
    uint32_t count;
    uint32_t further; // the names of the commands that found no room
    struct mute_log_command {
        struct mute_entry first;
        uint32_t names;
    } commands[MUTE_LOG_COMMANDS];
};

// Returns the origin for a command of this node, by which the other agents can name the node.
uint32_t mute_log_origin(const char *node, uint8_t random);

void mute_log_add(struct mute_log *log, const struct mute_entry *entry, int64_t now_ns);

// Writes the lines that are due. Returns when to call it again.
int64_t mute_log_flush(struct mute_log *log, const struct agent_group *group, int64_t now_ns);

#endif
