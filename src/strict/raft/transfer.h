// SPDX-License-Identifier: MIT
// Leadership transfer (rule Q9). The leader sends RAFT_TIMEOUT_NOW to make its successor start an
// election. That message may arrive arbitrarily late, so the sender may not act as leader again in
// the same term.
#ifndef RAFT_TRANSFER_H
#define RAFT_TRANSFER_H

#include "raft_state.h"

// Starts a transfer to the voter `to`, or to the most up-to-date voter if `to` is 0.
enum raft_result transfer_begin(struct raft *r, uint64_t to);
void transfer_poll(struct raft *r, struct raft_effects *fx);
// See raft_successor().
uint64_t transfer_successor(const struct raft *r, uint64_t id, int64_t since_ns);
void transfer_retain(struct raft *r, bool is_retained);
// Steps down immediately and asks the most up-to-date voter to campaign. A retained lease runs out
// instead, unless the application itself is stopping (rule Q25).
void transfer_and_step_down(struct raft *r, enum raft_lease_end reason, struct raft_effects *fx);
int64_t transfer_due_ns(const struct raft *r);

#endif
