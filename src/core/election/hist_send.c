// SPDX-License-Identifier: MIT
// Decides when this node sends a `hist`: to a newcomer (rule J1), to the loser of a collision (F2),
// or to the other side of a partition that has healed or to a node that has returned (F3).
//
// Every node on the ring could send the same `hist`, and one is enough. Each therefore schedules it
// after a stagger delay that grows with its position, and cancels it when another one arrives. Only
// ready nodes send such a scheduled `hist`. An immediate one (F2, F3) needs no readiness.
#include "hist_send.h"

#include "core/base/effects.h"
#include "core/base/predicates.h"
#include "core/base/vers.h"

// Except for newcomers, the group sends at most one `hist` about a head in this many gaps.
enum { HIST_INTERVAL_GAPS = 2 };

void hist_send_init(struct engine *e)
{
    e->hist.at_ns = NEVER;
    e->hist.sent_ns = INT64_MIN;
}

static bool is_scheduled(const struct engine *e)
{
    return e->hist.at_ns != NEVER;
}

// Whether any node has recently sent a `hist` about this head.
static bool has_recent_hist(const struct engine *e, node_id head)
{
    return e->now_ns < nodes_get(&e->nodes, head)->hist_ns + HIST_INTERVAL_GAPS * e->params.gap_ns;
}

static void send_hist(struct engine *e, const struct ring *ring, struct value value,
                      struct effects *fx)
{
    struct message *message = emit_send(e, fx, MESSAGE_HIST);
    message->value = value;
    fill_beacon_history(e, message, ring, ring->count);

    node_id head = ring->ids[0];
    nodes_get(&e->nodes, head)->hist_ns = e->now_ns;
    if (head == SELF) {
        e->hist.sent_ns = e->now_ns;
    }
}

void hist_send_schedule_for_newcomer(struct engine *e, int position)
{
    if (is_scheduled(e)) {
        return;
    }

    // The head counts only its own responses, so that other nodes cannot keep it from responding.
    int64_t last_ns = nodes_get(&e->nodes, head_id(e))->hist_ns;
    if (head_is_me(e)) {
        last_ns = e->hist.sent_ns;
    }
    // Responses are at least a gap apart. One that would come sooner is delayed and not dropped,
    // because the newcomer may have missed the last one.
    e->hist.at_ns = later(e->now_ns + stagger_ns(e, position), last_ns + e->params.gap_ns);
    e->hist.is_after_merge = false;
}

void hist_send_schedule_after_merge(struct engine *e, const struct ring *ring,
                                    const struct stored_value *value)
{
    node_id old_head = ring->ids[0];
    int position = ring_find(ring, SELF);
    if (position < 0 || has_recent_hist(e, old_head)) {
        return;
    }
    // Scheduling the same `hist` again would only postpone it.
    if (is_scheduled(e) && e->hist.is_after_merge && e->hist.ring.ids[0] == old_head) {
        return;
    }

    e->hist.at_ns = e->now_ns + stagger_ns(e, position);
    e->hist.is_after_merge = true;
    e->hist.ring = *ring;
    e->hist.value = *value;
}

void hist_send_now(struct engine *e, struct effects *fx)
{
    bool is_pausing = e->now_ns < e->suspend.quiet_until_ns;
    if (is_pausing || has_recent_hist(e, head_id(e))) {
        return;
    }
    send_hist(e, &e->turn.ring, head_value(e), fx);
}

void hist_send_due(struct engine *e, struct effects *fx)
{
    if (e->now_ns < e->hist.at_ns) {
        return;
    }
    hist_send_cancel(e);
    // Only a ready node sends a scheduled `hist`.
    if (!is_ready(e)) {
        return;
    }

    if (e->hist.is_after_merge) {
        send_hist(e, &e->hist.ring, stored_value(&e->hist.value), fx);
        return;
    }
    // Without a `vers`, the newcomer would take this node for a Python node (rule M1).
    if (e->vers.introduce) {
        vers_send(e, fx);
    }
    send_hist(e, &e->turn.ring, head_value(e), fx);
}

void hist_send_note_received(struct engine *e, const struct message *message)
{
    node_id head = nodes_find(&e->nodes, message->history.names[0]);
    if (head == NODE_UNKNOWN) {
        return;
    }
    nodes_get(&e->nodes, head)->hist_ns = e->now_ns;

    // The head responds in any case, because the newcomer may have missed the other `hist`.
    if (!e->hist.is_after_merge && head_is_me(e)) {
        return;
    }
    const struct ring *scheduled = e->hist.is_after_merge ? &e->hist.ring : &e->turn.ring;
    if (ring_at(scheduled, 0) == head) {
        hist_send_cancel(e);
    }
}

void hist_send_cancel(struct engine *e)
{
    e->hist.at_ns = NEVER;
}
