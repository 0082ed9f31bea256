// SPDX-License-Identifier: MIT
#include "lease_waits.h"

#include "core/base/lease_query.h"
#include "core/base/predicates.h"

#include <stddef.h>

// Stands for the nonce of a leader's named successor, whose real nonce is not known.
enum { SUCCESSOR_NONCE = 0 };

static struct lease_wait no_wait(node_id who, uint64_t nonce)
{
    return (struct lease_wait){.who = who, .nonce = nonce, .end_ns = LONG_AGO_NS, .gone_ns = NEVER};
}

void lease_waits_init(struct engine *e)
{
    struct lease_waits *waits = &e->lease_waits;
    for (int i = 0; i < LEASE_WAITS_MAX; i++) {
        struct lease_wait *wait = &e->lease_waits.items[i];
        *wait = no_wait(NODE_ABSENT, SUCCESSOR_NONCE);
    }
    waits->overflow_ns = waits->resumed_ns = LONG_AGO_NS;
    waits->leader = waits->deputy = waits->resumer = NODE_ABSENT;
}

// --- The table of other processes' leases --------------------------------------------------------

static void end_wait(struct engine *e, struct lease_wait *wait)
{
    wait->end_ns = earlier(wait->end_ns, e->now_ns);
    wait->is_leader = false;
}

// Finds or adds the entry for a process's lease. If the table is full, the lease that expires first
// is evicted. This node still waits until that lease expires, but no longer notices if it is
// released early.
static struct lease_wait *find_or_add(struct engine *e, node_id who, uint64_t nonce)
{
    struct lease_wait *first = e->lease_waits.items;
    for (int i = 0; i < LEASE_WAITS_MAX; i++) {
        struct lease_wait *wait = &e->lease_waits.items[i];
        if (wait->who == who && wait->nonce == nonce) {
            return wait;
        }
        first = wait->end_ns < first->end_ns ? wait : first;
    }
    e->lease_waits.overflow_ns = later(e->lease_waits.overflow_ns, first->end_ns);
    *first = no_wait(who, nonce);
    return first;
}

// Returns the lease duration given in a message. It is capped, so that one forged message cannot
// leave the group without a leader for days.
static int64_t span_ns(const struct engine *e, const struct message *m, int64_t extra_ns)
{
    return earlier(m->lease.for_ms * NS_PER_MS, params_lease_ns(&e->params, 0) + extra_ns);
}

// --- Messages ----------------------------------------------------------------------------------

// After a hand-over, other nodes do not claim the role, so that the chosen successor can take over.
// This function ends that wait when a new leader sends its first heartbeat, or when the successor
// declines or leaves (rule L5).
static void end_successor_waits(struct engine *e, node_id sender, const struct message *m)
{
    for (int i = 0; i < LEASE_WAITS_MAX; i++) {
        struct lease_wait *wait = &e->lease_waits.items[i];
        bool declines = m->type == MESSAGE_RELEASE && sender == wait->who &&
                        m->lease.heard == wait->seq && m->epoch == wait->epoch;
        bool is_followed = m->type == MESSAGE_BEAT && m->epoch > wait->epoch;
        if (wait->nonce == SUCCESSOR_NONCE && (declines || is_followed)) {
            end_wait(e, wait);
        }
    }
}

static void lengthen(struct engine *e, struct lease_wait *wait, const struct message *m)
{
    int64_t length_ns = span_ns(e, m, NS_PER_MS);
    bool is_deputy = name_equal(m->lease.deputy, e->config.name);
    wait->end_ns = later(wait->end_ns, e->now_ns + length_ns + (is_deputy ? 0 : e->params.gap_ns));
    wait->is_leader = m->type == MESSAGE_BEAT;
    nodes_get(&e->nodes, wait->who)->has_rejoined = false;
    e->lease_waits.length_ns = length_ns;
    if (e->now_ns - e->params.gap_ns > wait->gone_ns || !nodes_get(&e->nodes, wait->who)->gone) {
        // The sender is alive after all: it sent this message after it was reported as gone, or it
        // has returned (rule H1). A node that was stalled reads all that within one gap.
        wait->gone_ns = NEVER;
    }
}

bool lease_waits_received(struct engine *e, node_id sender, const struct message *m)
{
    struct lease_wait *wait = find_or_add(e, sender, m->nonce);
    end_successor_waits(e, sender, m);
    if (m->lease.seq <= wait->seq) {
        return false;
    }
    wait->seq = m->lease.seq;
    wait->epoch = m->epoch;
    if (m->type == MESSAGE_RELEASE) {
        end_wait(e, wait);
    } else if (m->type == MESSAGE_WAIT) {
        int64_t end_ns = e->now_ns + span_ns(e, m, e->params.gap_ns + NS_PER_MS);
        wait->end_ns = later(wait->end_ns, end_ns);
    } else {
        lengthen(e, wait, m);
    }
    return true;
}

// Records the heartbeat's sender as the leader. Since the leader is now known, this also shortens
// the precautionary wait that follows a reconnect.
bool lease_waits_follow(struct engine *e, node_id sender, const struct message *heartbeat)
{
    struct lease_waits *waits = &e->lease_waits;
    bool is_same = sender == waits->leader && heartbeat->nonce == waits->leader_nonce;
    if (!is_same && heartbeat->epoch < waits->leader_epoch && lease_waits_leader(e) != NULL) {
        return false; // the sender has lost to another leader and is about to step down (rule L4)
    }
    bool is_new = !is_same || heartbeat->epoch != waits->leader_epoch;
    node_id deputy = nodes_find(&e->nodes, heartbeat->lease.deputy);
    waits->leader = sender;
    waits->leader_nonce = heartbeat->nonce;
    waits->leader_epoch = heartbeat->epoch;
    waits->deputy = deputy != NODE_UNKNOWN ? deputy : NODE_ABSENT;
    waits->resumer = NODE_ABSENT;
    waits->missed_length_ns = 0;
    return is_new;
}

void lease_waits_init_received(struct engine *e, node_id sender)
{
    nodes_get(&e->nodes, sender)->has_rejoined = true;
}

void lease_waits_forget_epoch(struct engine *e)
{
    e->lease_waits.leader_epoch = 0;
}

void lease_waits_for_successor(struct engine *e, node_id successor, const struct message *release)
{
    if (e->epoch.of_heartbeats > release->epoch) {
        return; // outdated message: the successor has already sent a heartbeat as leader
    }
    e->lease_waits.deputy = successor;
    if (successor == SELF) {
        return;
    }
    struct lease_wait *wait = find_or_add(e, successor, SUCCESSOR_NONCE);
    if (wait->seq != release->lease.seq || wait->epoch != release->epoch) {
        wait->seq = release->lease.seq;
        wait->epoch = release->epoch;
        wait->gone_ns = NEVER;
        wait->end_ns = e->now_ns + span_ns(e, release, NS_PER_MS) + e->params.gap_ns;
    }
}

void lease_waits_lead(struct engine *e)
{
    struct lease_waits *waits = &e->lease_waits;
    waits->leader = waits->deputy = waits->resumer = NODE_ABSENT;
    waits->length_ns = params_lease_ns(&e->params, e->config.steady_lease_ns);
}

void lease_waits_lapse(struct engine *e)
{
    e->lease_waits.resumer = SELF;
}

void lease_waits_gone(struct engine *e, node_id id, uint64_t incarnation)
{
    for (int i = 0; i < LEASE_WAITS_MAX; i++) {
        struct lease_wait *wait = &e->lease_waits.items[i];
        bool is_meant =
            incarnation == 0 || wait->nonce == SUCCESSOR_NONCE || wait->nonce == incarnation;
        if (wait->who == id && is_meant && wait->end_ns > e->now_ns) {
            wait->gone_ns = e->now_ns;
        }
    }
}

// --- Disconnects and reconnects ------------------------------------------------------------------

// Starts a wait during which this node must not lead, because another node may have obtained a
// lease while messages were being lost. That lease is assumed to be as long as the last known one,
// but no longer than the keepalive timeout (rule J3).
void lease_waits_resume(struct engine *e)
{
    struct lease_waits *waits = &e->lease_waits;
    int64_t keepalive_ns = e->config.keepalive_ns > 0 ? e->config.keepalive_ns : NEVER;
    if (is_voting(e) && waits->resumed_ns != LONG_AGO_NS) {
        return; // the votes exclude a leader that this node has missed (rule U1)
    }
    waits->resumed_ns = e->now_ns;
    waits->missed_length_ns = earlier(waits->length_ns, keepalive_ns);
    if (trusts_only_lease(e)) {
        // An unknown leader is assumed to have this node's lease, but may have a longer keepalive
        // (rule L1).
        waits->missed_length_ns = later(waits->length_ns, lease_length_ns(e));
    }
}

// Whether the last leader may still be alive and only the broker has failed. That leader then gets
// the first chance to lead after the reconnect (rule L9). A very recent report that it is gone does
// not rule it out, because a broker may send one while shutting down. Nor does its lease expiring
// while the broker hangs.
static bool leader_may_resume(const struct engine *e)
{
    node_id leader = e->lease_waits.leader;
    const struct node *node = leader != NODE_ABSENT ? nodes_get(&e->nodes, leader) : NULL;
    return node != NULL && !node->has_left && node->ready != READY_NO &&
           (!node->gone || e->now_ns - node->gone_ns < e->params.gap_ns);
}

// Forgets the leader when this node disconnects, so that the missing heartbeats are not mistaken
// for a failure of the leader. This node still waits for other nodes' leases to expire.
void lease_waits_link_down(struct engine *e, bool was_leader)
{
    struct lease_waits *waits = &e->lease_waits;
    if (was_leader || leader_may_resume(e)) {
        waits->resumer = was_leader ? SELF : waits->leader;
    }
    waits->leader = waits->deputy = NODE_ABSENT;
    for (int i = 0; i < LEASE_WAITS_MAX; i++) {
        struct lease_wait *wait = &e->lease_waits.items[i];
        wait->is_leader = false;
    }
}

// --- Queries -----------------------------------------------------------------------------------

static int64_t end_without_ns(const struct engine *e, bool is_forced,
                              const struct lease_wait *except)
{
    const struct lease_waits *waits = &e->lease_waits;
    int64_t gap_ns = e->params.gap_ns;
    int64_t end_ns = waits->resumed_ns + later(waits->missed_length_ns, 2 * gap_ns) + gap_ns;
    end_ns = is_voting(e) ? later(end_ns, e->promise.first_ns) : end_ns;
    for (int i = 0; i < LEASE_WAITS_MAX; i++) {
        const struct lease_wait *wait = &e->lease_waits.items[i];
        bool is_left_out = except != NULL && except - waits->items == i;
        if (wait->end_ns <= end_ns || is_left_out || (is_forced && wait->gone_ns != NEVER)) {
            continue;
        }
        bool has_left = wait->nonce == SUCCESSOR_NONCE && nodes_get(&e->nodes, wait->who)->has_left;
        end_ns = has_left ? end_ns : wait->end_ns;
    }
    return later(end_ns, waits->overflow_ns);
}

int64_t lease_waits_end_ns(const struct engine *e, bool is_forced)
{
    return end_without_ns(e, is_forced, NULL);
}

int64_t lease_waits_others_end_ns(const struct engine *e, bool is_forced)
{
    return end_without_ns(e, is_forced, lease_waits_leader(e));
}

const struct lease_wait *lease_waits_leader(const struct engine *e)
{
    const struct lease_waits *waits = &e->lease_waits;
    for (int i = 0; i < LEASE_WAITS_MAX; i++) {
        const struct lease_wait *wait = &e->lease_waits.items[i];
        if (wait->who == waits->leader && wait->nonce == waits->leader_nonce && wait->is_leader &&
            wait->end_ns > e->now_ns && wait->gone_ns == NEVER) {
            return wait;
        }
    }
    return NULL;
}

int64_t lease_waits_leader_until_ns(const struct engine *e)
{
    const struct lease_wait *wait = lease_waits_leader(e);
    int64_t extra_ns = e->lease_waits.deputy == SELF ? 0 : e->params.gap_ns;
    return wait != NULL ? wait->end_ns - extra_ns : 0;
}

int64_t lease_waits_timeout_ns(const struct engine *e)
{
    int64_t at_ns = NEVER;
    for (int i = 0; i < LEASE_WAITS_MAX; i++) {
        const struct lease_wait *wait = &e->lease_waits.items[i];
        at_ns = wait->is_leader ? earlier(at_ns, wait->end_ns) : at_ns;
    }
    return at_ns;
}

// Whether any message or acknowledgement has arrived since `since_ns`. If not, the fault may be in
// this node's own connection rather than at the leader. Always true for a transport without
// acknowledgements.
static bool link_has_worked(const struct engine *e, int64_t since_ns)
{
    int64_t worked_ns = later(e->own_turn.acked_ns, e->index.heard_ns);
    return e->config.keepalive_ns == 0 || worked_ns > since_ns + e->params.gap_ns / 2;
}

node_id lease_waits_take_timed_out(struct engine *e)
{
    for (int i = 0; i < LEASE_WAITS_MAX; i++) {
        struct lease_wait *wait = &e->lease_waits.items[i];
        if (wait->is_leader && wait->end_ns <= e->now_ns) {
            const struct node *node = nodes_get(&e->nodes, wait->who);
            wait->is_leader = false;
            // A leader that has reconnected lost its role in the outage, so no heartbeat is due
            // from it.
            if (node->has_rejoined && node->present) {
                return NODE_ABSENT;
            }
            bool is_silent = e->now_ns - node->last_message_ns >= e->params.gap_ns;
            bool is_same = wait->who != SELF && node->incarnation == wait->nonce;
            return is_silent && is_same && link_has_worked(e, node->last_message_ns) ? wait->who
                                                                                     : NODE_ABSENT;
        }
    }
    return NODE_ABSENT;
}
