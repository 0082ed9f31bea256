// SPDX-License-Identifier: MIT
// Checks a broker's presence records by asking the members (rule H4). A broker may keep the record
// of a dead member and lose that of a living one, so only a response or its absence decides.
#ifndef CORE_MEMBERSHIP_DOUBT_H
#define CORE_MEMBERSHIP_DOUBT_H

#include "core/base/engine_state.h"

#if CORE_HAS_LEASE

// Handles a presence record. Returns whether the failure detector may believe it.
bool doubt_accept_record(struct engine *e, const struct peer *peer);

// Whether the node is a member with a presence record that questions can check.
bool doubt_has_record(const struct engine *e, const struct node *node);

// Whether the member has a presence record that is in doubt, and has yet to respond.
bool doubt_is_open(const struct engine *e, const struct node *node);

// Asks a member with a presence record whether it is alive, unless it is being asked already.
void doubt_raise(struct engine *e, node_id id);

// Returns the keepalive that the questions for the node must outlast: its own or this node's.
int64_t doubt_keepalive_ns(const struct engine *e, const struct node *node);

// Call when a turn begins, after the ring is updated and before the next outsider is chosen.
void doubt_turn_begins(struct engine *e);

// Call after the rest of the engine has handled the input.
void doubt_step(struct engine *e, const struct input *input, struct effects *fx);

int64_t doubt_due_ns(const struct engine *e);

enum standing doubt_standing(const struct engine *e, struct name name);
int64_t doubt_discovery_ns(const struct engine *e, uint32_t members);

#else // firmware reads no presence records

#define doubt_accept_record(e, peer) true
#define doubt_is_open(e, node) false
#define doubt_turn_begins(e) ((void)0)
#define doubt_step(e, input, fx) ((void)0)
#define doubt_due_ns(e) NEVER

#endif
#endif
