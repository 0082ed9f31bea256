// SPDX-License-Identifier: MIT
// This node's index (S2): its rank in a settled view, held until membership changes or the view is
// no longer confirmed.
#ifndef CORE_MEMBERSHIP_INDEX_H
#define CORE_MEMBERSHIP_INDEX_H

#include "core/base/engine_state.h"

void index_init(struct engine *e);
void index_link_up(struct engine *e, struct effects *fx);

// Call for every received message, to detect a backlog after a long silence.
void index_note_traffic(struct engine *e);

// Starts waiting for the view that the new turn should bring.
void index_turn_begins(struct engine *e, struct effects *fx);

// Resets the count of the node's turns that brought no view.
void index_forget_misses(struct engine *e, node_id id);

void index_view_received(struct engine *e, const struct message *m);

// Counts a missed view if the wait has timed out.
void index_view_due(struct engine *e, struct effects *fx);

// Stops waiting for the turn's view.
void index_cancel_view_wait(struct engine *e);

// Whether the view channel seems partitioned: a member's beacons arrive, but its views do not.
bool index_channel_is_partitioned(const struct engine *e);

// Gives up the index and restarts the settle time, after a change of membership or view.
void index_invalidate(struct engine *e, struct effects *fx);

// Gives up the index if it has expired.
void index_expire(struct engine *e, struct effects *fx);

// Whether messages received now may have been queued: after a suspend (J4) or a long silence.
bool index_may_be_stale(const struct engine *e);

// Call when the view changes: blocks a new index while other nodes may still hold one from the
// previous view.
void index_await_old_indexes(struct engine *e);

// Takes or renews the index, if allowed, when the current view is reported as settled.
void index_acquire(struct engine *e, struct effects *fx);

// S1: how long membership must stay unchanged for a view to settle.
int64_t index_settle_ns(const struct engine *e);

// Whether the view lists exactly the members that this node sees.
bool view_matches_members(const struct engine *e);
struct name view_publisher(const struct engine *e);

// The view's member names; the result borrows from `e` and `fx`.
struct members view_names(const struct engine *e, struct effects *fx);

// Appends an event with the view's number, publisher and members.
struct event *emit_view(const struct engine *e, struct effects *fx, enum event_type type);

#endif
