// SPDX-License-Identifier: MIT
// Checks the handover after the leader has died or announced the end of its turn (invariant I15).
#include "referee_state.h"

static bool may_lead(const struct referee *r, int node)
{
    return is_present(r, node) && world_is_ready(r->world, node);
}

static bool has_another(const struct referee *r, const struct partition *partition, int node)
{
    int i = 0;
    while (i < r->node_count && (i == node || !is_on(r, i, partition) || !may_lead(r, i))) {
        i++;
    }
    return i < r->node_count;
}

// Returns the expectation that another node takes over quickly when `node` stops leading. That is
// required only if `node` was the sole leader of a stable group, because only then do all nodes
// agree on the next leader. Otherwise the result's `holder` is NOBODY.
static struct handover begin_handover(struct referee *r, int node)
{
    const struct partition *partition = partition_of(r, node);
    bool is_asked = partition->last_sender == node && !partition->slots.is_collided &&
                    !r->config.lossy && r->config.takeover == TAKEOVER_AT_ONCE &&
                    is_steady(r, partition) && has_another(r, partition, node);
    for (int i = 0; i < r->node_count; i++) {
        r->nodes[i].notified_ns = NEVER;
    }
    return (struct handover){is_asked ? node : NOBODY, r->nodes[node].beacon_ns, NEVER, false};
}

struct handover handover_after(struct referee *r, const struct world_event *world_event)
{
    static const struct handover none = {.holder = NOBODY};
    int node = world_event->node;
    const struct handover *present = &partition_of(r, node)->handover;
    switch (world_event->type) {
    case WORLD_KILLED:
        return present->holder == node ? *present : begin_handover(r, node);
    case WORLD_VALUE:
    case WORLD_DISABLED:
        return world_is_ready(r->world, node) ? none : begin_handover(r, node);
    case WORLD_HANDS_OVER:
        return begin_handover(r, node);
    case WORLD_EFFECT:
    case WORLD_STARTED:
    case WORLD_FROZEN:
    case WORLD_THAWED:
    case WORLD_CUT:
    case WORLD_RECONNECTED:
    case WORLD_VIEW_CHANNEL_SPLIT:
    case WORLD_SEND_ONLY:
    case WORLD_RECEIVES_AGAIN:
    case WORLD_RECEIVE_ONLY:
    case WORLD_SENDS_AGAIN:
    case WORLD_LINK_UP:
    case WORLD_LINK_DOWN:
    case WORLD_MOVED:
    case WORLD_ENABLED:
    case WORLD_PARAMS:
    case WORLD_AWAY:
    case WORLD_DRAINED:
    case WORLD_PRESENCE_INJECTED:
    case WORLD_NOTIFIED_GONE:
        break;
    }
    return none;
}

// Returns whether the named successor, if there is one, is reachable and able to lead.
static bool is_successor_present(const struct referee *r, struct name successor)
{
    int i = 0;
    while (i < r->node_count && !name_equal(name_of(name_at(r, i)), successor)) {
        i++;
    }
    return successor.len == 0 || (i < r->node_count && may_lead(r, i));
}

// Returns whether the network could reorder two of the leader's messages: its claim of leadership,
// and its later message `vers` that it can no longer lead. Peers would then believe that it can.
static bool may_be_overtaken(const struct referee *r, const struct handover *handover,
                             const struct message *vers)
{
    return !vers->left && r->now_ns <= handover->beacon_ns + r->config.latency_max_ns;
}

void observe_vers(struct referee *r, int node, const struct message *vers)
{
    struct handover *handover = &partition_of(r, node)->handover;
    if (vers->left && handover->holder != node) {
        *handover = begin_handover(r, node);
    }
    bool ends = vers->left || vers->unready || vers->successor.len > 0;
    if (handover->holder == node && ends && handover->resigned_ns == NEVER) {
        bool counts =
            is_successor_present(r, vers->successor) && !may_be_overtaken(r, handover, vers);
        handover->resigned_ns = r->now_ns;
        handover->holder = counts ? node : NOBODY;
        handover->has_successor = vers->successor.len > 0;
    }
}

void observe_gone_notification(struct referee *r, int node, int about)
{
    if (about >= 0 && partition_of(r, about)->handover.holder == about &&
        r->nodes[node].notified_ns == NEVER) {
        r->nodes[node].notified_ns = r->now_ns;
    }
}

static int64_t later(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

// Returns the deadline for a new turn holder, if the other nodes learned between `first_ns` and
// `last_ns` that the old one had stopped. The first node of the schedule sends its beacon when it
// learns that, but at least one gap after the old turn holder's last beacon (`beacon_ns`). The
// second node waits one gap longer. If it learned earlier, their beacons may collide, which takes
// extra time.
static int64_t successor_deadline_ns(const struct referee *r, int64_t beacon_ns, int64_t first_ns,
                                     int64_t last_ns)
{
    const struct params *params = &r->config.params;
    int64_t gap_ns = params->gap_ns, latency_ns = r->config.latency_max_ns;
    int64_t early_ns = later(first_ns, beacon_ns + gap_ns);
    int64_t late_ns = later(last_ns, beacon_ns + latency_ns + gap_ns);
    int64_t by_ns = late_ns + gap_ns;
    if (late_ns - early_ns + tolerance_ns(r) > gap_ns - latency_ns) {
        by_ns += latency_ns;
    }
    // If timers can fire very late, a node pauses briefly before it sends or leads (rule J4). Allow
    // extra time for that pause.
    bool quiet = r->config.late_ns > params_slack_ns(params);
    return by_ns + tolerance_ns(r) + (quiet ? gap_ns / 5 : 0);
}

// Returns the deadline for a new turn holder, based on when the candidates were notified that the
// old one is gone. Returns NEVER if a candidate has not been notified yet or no candidate remains.
static int64_t notified_deadline_ns(const struct referee *r, const struct partition *partition)
{
    int64_t first_ns = NEVER, last_ns = 0;
    for (int i = 0; i < r->node_count; i++) {
        if (i != partition->handover.holder && is_on(r, i, partition) && may_lead(r, i)) {
            int64_t notified_ns = r->nodes[i].notified_ns;
            first_ns = notified_ns < first_ns ? notified_ns : first_ns;
            last_ns = later(last_ns, notified_ns);
        }
    }
    return first_ns == NEVER || last_ns == NEVER
               ? NEVER
               : successor_deadline_ns(r, partition->handover.beacon_ns, first_ns, last_ns);
}

// Returns the deadline for a new turn holder after the old one has resigned. A named successor must
// hold the turn one gap sooner than another node would, unless some node has sent a beacon in the
// meantime.
static int64_t resigned_deadline_ns(const struct referee *r, const struct partition *partition)
{
    const struct handover *handover = &partition->handover;
    if (handover->resigned_ns == NEVER) {
        return NEVER;
    }
    int64_t heard_ns = handover->resigned_ns + r->config.latency_max_ns;
    int64_t by_ns = successor_deadline_ns(r, handover->beacon_ns, handover->resigned_ns, heard_ns);
    bool leads_at_once = handover->has_successor && partition->last_sender == handover->holder;
    return by_ns - (leads_at_once ? r->config.params.gap_ns : 0);
}

void check_handover(struct referee *r, struct partition *partition)
{
    struct handover *handover = &partition->handover;
    if (handover->holder == NOBODY) {
        return;
    }
    int64_t by_ns = notified_deadline_ns(r, partition),
            said_by = resigned_deadline_ns(r, partition);
    if (r->now_ns > (said_by < by_ns ? said_by : by_ns)) {
        add_violation(r, INVARIANT_I15,
                      "no node has taken over in time from %s, whose last beacon was at %.3f",
                      name_at(r, handover->holder), (double)handover->beacon_ns / 1e9);
        handover->holder = NOBODY;
    }
}
