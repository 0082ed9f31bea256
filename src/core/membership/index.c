// SPDX-License-Identifier: MIT
// Decides when this node takes its position in the member list as its index, and when it gives that
// up (rule S2). It also counts the turns in which a turn holder's list has failed to arrive.
#include "index.h"

#include "core/base/effects.h"
#include "core/base/predicates.h"
#include "drain.h"
#include "view_timer.h"

void index_init(struct engine *e)
{
    e->index.end_ns = NEVER;
    e->index.stale_until_ns = LONG_AGO_NS;
    e->index.view_due_ns = NEVER;
}

// --- Reporting the current member list -----------------------------------------------------------

struct name view_publisher(const struct engine *e)
{
    return (struct name){e->view.publisher, e->view.publisher_len};
}

struct members view_names(const struct engine *e, struct effects *fx)
{
    for (uint32_t i = 0; i < e->ranks.count; i++) {
        fx->scratch.names[i] = nodes_name(&e->nodes, e->ranks.ids[i]);
    }
    return (struct members){.count = e->ranks.count, .names = fx->scratch.names};
}

struct event *emit_view(const struct engine *e, struct effects *fx, enum event_type type)
{
    struct event *event = emit_event(fx, type);
    event->view = e->view.number;
    event->who = view_publisher(e);
    event->roster = view_names(e, fx);
    return event;
}

bool view_matches_members(const struct engine *e)
{
    return e->view.number > 0 && e->ranks.named == e->ranks.count &&
           e->ranks.seen == e->ranks.count;
}

bool lists_only_changes(const struct engine *e)
{
    bool is_quiet = CORE_HAS_PRESENCE && e->config.is_minimal;
    for (uint32_t i = 0; i < e->nodes.count && is_quiet; i++) {
        const struct node *node = nodes_get(&e->nodes, e->nodes.order[i]);
        is_quiet = !(node->needs_lists && node->member);
    }
    return is_quiet;
}

// --- The index -----------------------------------------------------------------------------------

int64_t index_settle_ns(const struct engine *e)
{
    const struct params *params = &e->params;
    int64_t least_ns = params->cycle_ns + params->gap_ns * 9 / 2 + 2 * params_slack_ns(params);
    return later(e->config.settle_ns, least_ns);
}

// How long an index stays valid unless another settled member list renews it.
static int64_t index_lifetime_ns(const struct engine *e)
{
    return e->params.cycle_ns + e->params.gap_ns * 7 / 2;
}

static void report_settling(struct engine *e, struct effects *fx)
{
    e->index.reported_settling = true;
    emit_event(fx, EVENT_SETTLING);
}

static void give_up(struct engine *e, struct effects *fx)
{
    if (e->index.end_ns != NEVER) {
        e->index.end_ns = NEVER;
        e->index.gave_up_ns = e->now_ns;
        report_settling(e, fx);
    }
}

void index_link_up(struct engine *e, struct effects *fx)
{
    e->index.heard_ns = e->now_ns;
    // Wait until the other nodes' indexes have expired: two partitions may have met while this node
    // was disconnected.
    e->index.usable_ns = e->now_ns + index_lifetime_ns(e);
    index_invalidate(e, fx);
    if (e->config.has_roster && !e->index.reported_settling) {
        report_settling(e, fx);
    }
}

void index_invalidate(struct engine *e, struct effects *fx)
{
    give_up(e, fx);
    e->index.changed_ns = e->now_ns;
    view_timer_publish_soon(e);
}

void index_expire(struct engine *e, struct effects *fx)
{
    if (e->now_ns >= e->index.end_ns) {
        give_up(e, fx);
    }
}

// --- The member list expected from each turn -----------------------------------------------------
// Each turn holder must publish a member list, and a missing list is treated as a network fault.
// Receiving its beacons does not prove full connectivity: a network path may drop only large
// packets, and a bridge may forward only one channel. Each side of such a fault would then take
// indexes from its own member list.

// Returns how long after a beacon its sender's member list must arrive. The list is sent when the
// sender begins to hold the turn, and the wait leaves three gaps for that.
static int64_t view_wait_ns(const struct engine *e)
{
    return e->params.gap_ns * 9 / 2 + 2 * params_slack_ns(&e->params);
}

// Records that a turn has brought no member list. Python nodes and nodes that are not ready are
// exempt, because they never publish one. That is checked here, at the timeout, because it may not
// have been known when the turn began.
static void miss_view(struct engine *e, struct effects *fx)
{
    struct node *node = nodes_get(&e->nodes, e->index.view_of);
    index_cancel_view_wait(e);
    if (!node->is_actord || node->ready == READY_NO || (node->gone && node->timed_out)) {
        return;
    }
    if (node->missed_lists == 0) {
        emit_note(fx, NOTE_VIEW_MISSED, nodes_name(&e->nodes, e->index.view_of));
    }
    if (node->missed_lists < MISSED_LISTS_MAX) {
        node->missed_lists++;
    }
    e->index.missed_ns = e->now_ns;
    index_invalidate(e, fx);
}

// Whether the channel for member lists seems blocked, because a member's list has failed to arrive
// twice in a row. A single failure may only mean that the member died or was suspended.
bool index_channel_is_partitioned(const struct engine *e)
{
    bool is_partitioned = false;
    for (uint32_t i = 0; i < e->ranks.count; i++) {
        node_id id = e->ranks.ids[i];
        const struct node *node = id != NODE_ABSENT ? nodes_get(&e->nodes, id) : NULL;
        is_partitioned |= node != NULL && node->ready != READY_NO && node->missed_lists > 1;
    }
    return is_partitioned;
}

void index_cancel_view_wait(struct engine *e)
{
    e->index.view_due_ns = NEVER;
}

// Whether the previous head has had a full turn without publishing a member list. A head that was
// replaced early is not blamed; the threshold allows for the latency of the beacons.
static bool has_passed_without_view(const struct engine *e)
{
    int64_t two_gaps_ns = 2 * e->params.gap_ns;
    int64_t least_ns =
        later(e->params.cycle_ns - two_gaps_ns, two_gaps_ns) - params_slack_ns(&e->params);
    return e->index.view_due_ns != NEVER &&
           e->now_ns - (e->index.view_due_ns - view_wait_ns(e)) >= least_ns;
}

void index_turn_begins(struct engine *e, struct effects *fx)
{
    if (has_passed_without_view(e)) {
        miss_view(e, fx);
    }
    bool is_expected =
        e->config.has_roster && !head_is_me(e) && e->turn.head.by_beacon && !lists_only_changes(e);
    e->index.view_of = e->turn.ring.ids[0];
    e->index.view_due_ns = is_expected ? e->now_ns + view_wait_ns(e) : NEVER;
}

void index_forget_misses(struct engine *e, node_id id)
{
    nodes_get(&e->nodes, id)->missed_lists = 0;
    if (id == e->index.view_of) {
        index_cancel_view_wait(e);
    }
}

void index_channel_works(struct engine *e, node_id id)
{
    nodes_get(&e->nodes, id)->missed_lists = 0;
}

// Records that a turn holder, the current or an earlier one, has published its member list. A list
// without `turn` is a response, which proves nothing about the turn holder.
void index_view_received(struct engine *e, const struct message *m)
{
    node_id sender =
        m->turn > 0 ? nodes_find(&e->nodes, m->members.names[m->turn - 1]) : NODE_UNKNOWN;
    if (sender != NODE_UNKNOWN) {
        index_forget_misses(e, sender);
    }
}

// Handles the timeout for the member list that the head must publish. If the head's turn has ended
// early (rule H2), the missing list does not count as a network fault.
void index_view_due(struct engine *e, struct effects *fx)
{
    if (e->now_ns >= e->index.view_due_ns && e->handover.since_ns == NEVER) {
        miss_view(e, fx);
    } else if (e->now_ns >= e->index.view_due_ns) {
        index_cancel_view_wait(e);
    }
}

// --- Received messages ---------------------------------------------------------------------------

// Whether queued messages may still be arriving after a long silence. A backlog may arrive slowly,
// so only the acknowledgement of a packet that was sent after the silence marks its end.
static bool awaits_backlog(const struct engine *e)
{
    int64_t silence_end_ns = e->index.stale_until_ns - e->params.gap_ns;
    return e->config.has_roster && has_server(e) && e->own_turn.acked_ns < silence_end_ns;
}

// Records that a message has arrived. If it ends a long silence, the following messages are treated
// as possibly outdated: a stalled connection or an undetected suspend may have delayed them.
void index_note_traffic(struct engine *e, struct effects *fx)
{
    int64_t alive_ns = has_server(e) ? e->own_turn.acked_ns : e->beacons.last.at_ns;
    if (e->now_ns - alive_ns > index_lifetime_ns(e) &&
        e->now_ns - e->index.heard_ns > index_lifetime_ns(e)) {
        e->index.stale_until_ns = e->now_ns + e->params.gap_ns;
        if (awaits_backlog(e)) {
            emit_ack_request(fx);
        }
    }
    e->index.heard_ns = e->now_ns;
}

void index_await_old_indexes(struct engine *e)
{
    if (e->view.number > 0) {
        e->index.usable_ns = e->now_ns + index_lifetime_ns(e);
    }
}

bool index_may_be_stale(const struct engine *e)
{
    return e->now_ns < e->suspend.backlog_until_ns || e->now_ns < e->index.stale_until_ns ||
           awaits_backlog(e);
}

// Renews this node's index when the settled member list may have waited in a queue. The new
// lifetime therefore does not start now, but at the head's beacon, if that was not read late
// (rule S2).
static void renew_after_waking(struct engine *e)
{
    const struct head *head = &e->turn.head;
    if (e->index.end_ns != NEVER && head->was_read_promptly &&
        head->learned_ns >= e->index.stale_until_ns) {
        e->index.end_ns = later(e->index.end_ns, head->learned_ns + index_lifetime_ns(e));
    }
}

// Takes or renews this node's index. It first waits until `usable_ns`, because nodes from another
// partition may still use their old indexes.
void index_acquire(struct engine *e, struct effects *fx)
{
    if (!view_matches_members(e) || e->now_ns < e->index.usable_ns ||
        index_channel_is_partitioned(e)) {
        return;
    }
    if (awaits_backlog(e) && e->now_ns >= e->index.stale_until_ns) {
        emit_ack_request(fx); // the first request may be lost
    }
    if (index_may_be_stale(e)) {
        renew_after_waking(e);
        return;
    }
    bool is_new = e->index.end_ns == NEVER;
    if (is_new && drain_has_stale_work(e)) {
        return;
    }
    e->index.end_ns = e->now_ns + index_lifetime_ns(e);
    if (is_new) {
        e->index.reported_settling = false;
        drain_mark_undrained(e);
        emit_view(e, fx, EVENT_SETTLED)->index = nodes_get(&e->nodes, SELF)->rank;
    }
}
