// SPDX-License-Identifier: MIT
// Q6: linearizable reads (ReadIndex). A read must confirm leadership, so each read waits for a
// heartbeat round that starts after the request. Reads that arrive during a round share the next
// round.
#ifndef RAFT_READS_H
#define RAFT_READS_H

#include "raft_state.h"

void reads_ask(struct raft *r, uint64_t ticket, struct raft_effects *fx);
// Called when a heartbeat round has started.
void reads_round(struct raft *r);
// Releases the confirmed reads, or fails all pending reads if this member is not the leader.
void reads_check(struct raft *r, struct raft_effects *fx);

#endif
