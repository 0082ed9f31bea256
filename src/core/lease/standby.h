// SPDX-License-Identifier: MIT
// The duties of a node that neither leads nor claims: deciding when to claim (rule L2), answering
// the leader (rules L3, L5), and telling newcomers about a long lease (rule L1).
#ifndef CORE_LEASE_STANDBY_H
#define CORE_LEASE_STANDBY_H

#include "core/base/engine_state.h"

void standby_init(struct engine *e);
void standby_link_down(struct engine *e);

// Notes, before an input is handled, whether this node could have claimed until now.
void standby_note_blocked(struct engine *e);

// Notes a current lease message of another process.
void standby_received(struct engine *e, node_id sender, const struct message *m);
void standby_init_received(struct engine *e);

// Acts only at a timer, which comes after all queued messages have been read.
void standby_due(struct engine *e, struct effects *fx);
int64_t standby_due_ns(const struct engine *e);

#endif
