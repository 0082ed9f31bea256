// SPDX-License-Identifier: MIT
// Decides which members may become the steady leader, and in which order (rule L2).
//
// The application says what use it has for the role, and the node announces its `work`:
//
//   use         example                              own `work`
//   REQUESTED   a node with a job, which asks for it REQUESTED
//   ORDINARY    a node with `prefer`, but no job     UNKNOWN, which is not announced
//   IDLE        any other agent or program           NONE beside a REQUESTED, otherwise UNKNOWN
//   NONE        a program that has no use for it     NONE
//
// A node with NONE is "passive", and leads only if it knows no candidate that has work. It records
// SOME for another node whose message has announced nothing, and so is that of a node with work.
#ifndef CORE_LEASE_CANDIDATES_H
#define CORE_LEASE_CANDIDATES_H

#include "core/base/engine_state.h"

// Whether the member can lead, as far as this node knows. `id` may be NODE_ABSENT.
bool is_lease_candidate(const struct engine *e, node_id id);

// Whether `id` is another candidate that has not fallen silent as deputy (rule L11).
bool may_succeed(const struct engine *e, node_id id);

// Returns the member that ranks first among those that qualify, or NODE_ABSENT.
node_id best_member(const struct engine *e, bool (*qualifies)(const struct engine *, node_id));

// Returns the best candidate that may succeed this node, or NODE_ABSENT. The highest `prefer`
// setting wins; in a tie, the node that is earlier in the member list.
node_id best_other_candidate(const struct engine *e);

// Returns the node that should take over from this leader: the target of a hand-over while that may
// succeed it, and otherwise best_other_candidate().
node_id best_deputy(const struct engine *e);

enum { CANDIDATE_RANK_MAX = 16 };

// Returns this node's rank in the failover order: the number of candidates that may claim the role
// before it, up to CANDIDATE_RANK_MAX. The deputy comes first; the previous leader is not counted.
uint32_t candidate_rank(const struct engine *e);

// Returns when the last candidate with a higher `prefer` than this node's joined, or LONG_AGO_NS.
int64_t preferred_joined_ns(const struct engine *e);

// Whether the node is known to have no work for the steady role.
bool is_passive(const struct engine *e, node_id id);

// Whether the node is known to be a program that has asked for the steady role.
bool has_requested_role(const struct engine *e, node_id id);

// Whether this node must not lead: it has `never`, or is passive and knows a candidate with work.
bool must_give_way(const struct engine *e);

// Handles INPUT_WORK.
void candidates_set_use(struct engine *e, enum role_use use, struct effects *fx);

// Makes an idle node passive while it knows a candidate that has asked for the role, and only then.
void candidates_review_idleness(struct engine *e);

// Makes an idle node forget the requests of candidates that have not claimed the vacant role, and
// so are probably dead. Call from a timer. The second function returns when that is due, or NEVER.
void candidates_dismiss_silent(struct engine *e);
int64_t candidates_due_ns(const struct engine *e);

// Schedules a `vers` if this node has asked for the role, because member lists do not show that.
void candidates_announce_request(struct engine *e);

// Records from its `vers` or heartbeat whether another member is passive, or has asked for the
// role.
void candidates_note_work(struct engine *e, node_id id, const struct message *m);

// Returns a candidate that does not use this node's voters (rule U1), or NODE_ABSENT.
node_id candidate_with_other_voters(const struct engine *e);

// These functions detect a network failure that blocks only the channel for member lists and
// heartbeats, while other messages still arrive (rule S2). If such a failure is likely, this node
// must not claim the steady role. If it is certain, the steady leader must step down.
bool partition_is_likely(const struct engine *e);
bool partition_is_certain(const struct engine *e);

#endif
