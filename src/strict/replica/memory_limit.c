// SPDX-License-Identifier: MIT
// Replicates the leader's memory limit through the Raft log, so that all members use the same limit
// and reject the same calls (rule Q16).
#include "replica_internal.h"

#include <stdio.h>
#include <syslog.h>

void memory_limit_poll(struct replica *r)
{
    uint8_t command[16];
    uint64_t index;
    size_t logged = objects_limit(r->objects);
    if (!raft_is_leader(r->raft) || logged == r->config.memory ||
        r->limit_term == raft_term(r->raft)) {
        return;
    }
    size_t len = objects_command_limit(command, sizeof command, r->config.memory);
    if (replica_propose(r, command, len, &index) != RAFT_ACCEPTED) {
        return;
    }
    r->limit_term = raft_term(r->raft);
    if (logged != 0) {
        char text[128];
        snprintf(text, sizeof text,
                 "the memory limit changes from %zu to %zu MiB to match this node's configuration, "
                 "because it now leads",
                 logged >> 20, r->config.memory >> 20);
        r->config.callbacks->log(r->config.context, LOG_WARNING, text);
    }
}
