// SPDX-License-Identifier: MIT
#include "hist_send.h"

#include "core/base/effects.h"
#include "core/base/predicates.h"
#include "core/base/vers.h"

void hist_send_init(struct engine *e)
{
    e->hist.at_ns = NEVER;
    e->hist.sent_ns = INT64_MIN;
}

static bool is_recent(const struct engine *e, node_id head)
{
    int64_t hist_ns = nodes_get(&e->nodes, head)->hist_ns;
    return hist_ns != INT64_MIN && e->now_ns - hist_ns < 2 * e->params.gap_ns;
}

static void send_hist(struct engine *e, const struct ring *ring, struct value value,
                      struct effects *fx)
{
    struct message *m = emit_send(e, fx, MESSAGE_HIST);
    m->value = value;
    fill_beacon_history(e, m, ring, ring->count);
    nodes_get(&e->nodes, ring->ids[0])->hist_ns = e->now_ns;
    if (ring->ids[0] == SELF) {
        e->hist.sent_ns = e->now_ns;
    }
}

void hist_send_schedule_for_newcomer(struct engine *e, int position)
{
    if (e->hist.at_ns != NEVER) {
        return;
    }
    // Tell joining nodes who leads at most once per maximum latency. A reply that would come too
    // soon is delayed, not dropped, because the joining node may have missed the earlier one. The
    // leader counts only its own replies, so it always answers.
    int64_t at_ns = e->now_ns + stagger_ns(e, position);
    int64_t hist_ns =
        head_is_me(e) ? e->hist.sent_ns : nodes_get(&e->nodes, e->turn.ring.ids[0])->hist_ns;
    e->hist.at_ns = hist_ns != INT64_MIN ? later(at_ns, hist_ns + e->params.gap_ns) : at_ns;
    e->hist.is_after_merge = false;
}

void hist_send_schedule_after_merge(struct engine *e, const struct ring *ring,
                                    const struct stored_value *value)
{
    int position = ring_find(ring, SELF);
    bool waits =
        e->hist.at_ns != NEVER && e->hist.is_after_merge && e->hist.ring.ids[0] == ring->ids[0];
    if (position < 0 || waits || is_recent(e, ring->ids[0])) {
        return;
    }
    e->hist.at_ns = e->now_ns + stagger_ns(e, position);
    e->hist.is_after_merge = true;
    e->hist.ring = *ring;
    e->hist.value = *value;
}

void hist_send_now(struct engine *e, struct effects *fx)
{
    if (e->now_ns >= e->suspend.quiet_until_ns && !is_recent(e, e->turn.ring.ids[0])) {
        send_hist(e, &e->turn.ring, head_value(e), fx);
    }
}

void hist_send_due(struct engine *e, struct effects *fx)
{
    if (e->now_ns < e->hist.at_ns) {
        return;
    }
    if (!is_ready(e)) {
        hist_send_cancel(e);
        return;
    }
    if (e->hist.is_after_merge) {
        send_hist(e, &e->hist.ring, stored_value(&e->hist.value), fx);
    } else {
        if (e->vers.introduce) {
            // First send this node's status, so the joining node knows it (rule M1).
            vers_send(e, fx);
        }
        send_hist(e, &e->turn.ring, head_value(e), fx);
    }
    hist_send_cancel(e);
}

void hist_send_note_received(struct engine *e, const struct message *m)
{
    node_id head = nodes_find(&e->nodes, m->history.names[0]);
    if (head == NODE_UNKNOWN) {
        return;
    }
    nodes_get(&e->nodes, head)->hist_ns = e->now_ns;
    const struct ring *ring = e->hist.is_after_merge ? &e->hist.ring : &e->turn.ring;
    // Cancel this node's scheduled report of who leads, because another node has just sent the same
    // report. The leader still answers a joining node, which may have missed the other report.
    bool keeps = !e->hist.is_after_merge && head_is_me(e);
    if (e->hist.at_ns != NEVER && ring_at(ring, 0) == head && !keeps) {
        hist_send_cancel(e);
    }
}

void hist_send_cancel(struct engine *e)
{
    e->hist.at_ns = NEVER;
}
