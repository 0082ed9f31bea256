// SPDX-License-Identifier: MIT
// Linearizable reads (ReadIndex) (rule Q6). A read must confirm leadership, so each read waits for
// a heartbeat round that starts after the request. Reads that arrive during a round share the next
// round.
#ifndef RAFT_READ_INDEX_H
#define RAFT_READ_INDEX_H

#include "raft_state.h"

void read_index_request(struct raft *r, uint64_t ticket, struct raft_effects *fx);
// Lets queued reads use the heartbeat round that has just started, unless earlier reads still wait.
void read_index_on_round(struct raft *r);
// Releases the confirmed reads, or fails all pending reads if this member is not the leader.
void read_index_check(struct raft *r, struct raft_effects *fx);

#endif
