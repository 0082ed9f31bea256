// SPDX-License-Identifier: MIT
// Replicates the leader's memory limit through the Raft log, so that all members use the same limit
// and reject the same calls (rule Q16).
#include "replica_internal.h"

#include <stdio.h>
#include <syslog.h>

// Returns whether every member is known to understand the log entry that sets the memory limit.
// A member that has not responded yet might run release 0.2.0, which would skip that entry and
// keep a different state in its store.
static bool is_understood_by_all(const struct replica *r)
{
    bool is_committed;
    const struct raft_members *members = raft_members(r->raft, &is_committed);
    for (uint32_t i = 0; i < members->count; i++) {
        struct raft_peer peer;
        if (members->list[i].id != r->me.id &&
            (!raft_peer(r->raft, members->list[i].id, &peer) || peer.election_ns == 0)) {
            return false;
        }
    }
    return true;
}

void memory_limit_poll(struct replica *r)
{
    uint8_t command[16];
    uint64_t index;
    size_t logged = objects_limit(r->objects);
    if (!raft_is_leader(r->raft) || logged == r->config.memory ||
        r->limit_term == raft_term(r->raft) || (logged == 0 && !is_understood_by_all(r))) {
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
