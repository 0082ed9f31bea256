// SPDX-License-Identifier: MIT
// This node's index, by which applications divide work: its position in a settled member list
// (rule S2). The index lasts until membership changes or the list is no longer repeated.
#ifndef CORE_MEMBERSHIP_INDEX_H
#define CORE_MEMBERSHIP_INDEX_H

#include "core/base/engine_state.h"

void index_init(struct engine *e);
void index_link_up(struct engine *e, struct effects *fx);

// Call for every received message, to detect a backlog after a long silence.
void index_note_traffic(struct engine *e, struct effects *fx);

// Starts the timeout within which the new head must publish a member list.
void index_turn_begins(struct engine *e, struct effects *fx);

// Resets the count of turns in which the node failed to publish a member list, and expects none
// from its current turn.
void index_forget_misses(struct engine *e, node_id id);

// Resets only the node's count of turns without a member list, because another of its messages has
// arrived on the lists' channel.
void index_channel_works(struct engine *e, node_id id);

void index_view_received(struct engine *e, const struct message *m);

// Records that the head has failed to publish a member list, if the timeout for that has passed.
void index_view_due(struct engine *e, struct effects *fx);

// Stops waiting for the head to publish its member list.
void index_cancel_view_wait(struct engine *e);

// Whether the channel for member lists (GROUP/@) seems blocked: a member's beacons arrive on the
// main channel, but the member lists that it must publish do not.
bool index_channel_is_partitioned(const struct engine *e);

// Gives up the index and restarts the wait for the member list to settle. Call when the members
// change.
void index_invalidate(struct engine *e, struct effects *fx);

// Gives up the index if it has expired.
void index_expire(struct engine *e, struct effects *fx);

// Whether messages received now may have been queued: after a suspend (rule J4) or a long silence.
bool index_may_be_stale(const struct engine *e);

// Makes this node take no new index until those of the previous member list have expired. Call when
// the list changes.
void index_await_old_indexes(struct engine *e);

// Takes or renews this node's index, if allowed. Call when the member list is sent or received as
// settled.
void index_acquire(struct engine *e, struct effects *fx);

// How long membership must stay unchanged before the member list settles (rule S1).
int64_t index_settle_ns(const struct engine *e);

// Whether the member list contains exactly the members that this node knows to be present.
bool view_matches_members(const struct engine *e);

// Whether this node, and every member as far as known, needs a list only after a change (rule S9).
bool lists_only_changes(const struct engine *e);
struct name view_publisher(const struct engine *e);

// Returns the names in the current member list. The result points into `e` and `fx`.
struct members view_names(const struct engine *e, struct effects *fx);

// Appends an event with the member list's number, publisher and members.
struct event *emit_view(const struct engine *e, struct effects *fx, enum event_type type);

#endif
