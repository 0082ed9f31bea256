// SPDX-License-Identifier: MIT
// Linearizable reads (ReadIndex) (rule Q6). A read must confirm leadership, so each read waits for
// a heartbeat round that starts after the request. Reads that arrive during a round share the next
// round.
#ifndef RAFT_READ_INDEX_H
#define RAFT_READ_INDEX_H

#include "raft_state.h"

void read_index_request(struct raft *r, uint64_t ticket, struct raft_effects *fx);
// Call this when the leader sends heartbeats. Queued reads then wait for a majority to acknowledge
// these heartbeats. Does nothing while earlier reads still wait for earlier heartbeats.
void read_index_on_round(struct raft *r);
// Reports the reads that may be served because a majority has confirmed the leadership. Fails all
// pending reads if this member is not the leader.
void read_index_check(struct raft *r, struct raft_effects *fx);

#endif
