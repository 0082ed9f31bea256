// SPDX-License-Identifier: MIT
// Decides how long this node must wait for the leases of other processes before it may lead (rules
// L1, L5). Each claim or heartbeat starts or extends a "wait" for its sender, and that sender's
// `release` ends it. These waits are what keeps two nodes from leading at once.
//
// The gap is 1.5 s and the lease 10 s. The leader a names b as its deputy, the first to take over:
//
//    0.0 s   a sends a heartbeat, and may lead until 9.8 s at most: the lease less 2 %.
//    0.2 s   b reads it, and waits until 10.2 s. c reads it too, and waits until 11.7 s.
//
// The extra gap lets a heartbeat that a sends just before 9.8 s reach c in time. The deputy does
// without it, so that it takes over sooner, and must confirm such a heartbeat instead (renewal.c).
//
// A node also waits for the successor that a leader has named. And after each connection it waits
// for a leader that it may have missed; see connection_wait_end_ns(). After an outage, the previous
// leader is the `resumer`, and may claim before the others (rule L9).
#include "lease_waits.h"

#include "core/base/lease_query.h"
#include "core/base/predicates.h"

#include <stddef.h>

// Stands for the nonce of a leader's named successor, whose real nonce is not known.
enum { SUCCESSOR_NONCE = 0 };

static struct lease_wait no_wait(node_id who, uint64_t nonce)
{
    return (struct lease_wait){.who = who, .nonce = nonce, .end_ns = LONG_AGO_NS};
}

void lease_waits_init(struct engine *e)
{
    struct lease_waits *waits = &e->lease_waits;
    for (int i = 0; i < LEASE_WAITS_MAX; i++) {
        waits->items[i] = no_wait(NODE_ABSENT, SUCCESSOR_NONCE);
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
        if (wait->end_ns < first->end_ns) {
            first = wait;
        }
    }

    e->lease_waits.overflow_ns = later(e->lease_waits.overflow_ns, first->end_ns);
    *first = no_wait(who, nonce);
    return first;
}

// Returns the length of the lease that a message states in its field `for`, but at most the longest
// lease, which params_lease_ns() returns for 0, plus `extra_ns`. One forged
// message could otherwise leave the group without a leader for days. The callers allow for a
// millisecond, because `for` is rounded up.
static int64_t span_ns(const struct engine *e, const struct message *m, int64_t extra_ns)
{
    return earlier(m->lease.for_ms * NS_PER_MS, params_lease_ns(&e->params, 0) + extra_ns);
}

// --- Messages ----------------------------------------------------------------------------------

// Whether the message ends a wait for a leader's named successor (rule L5).
static bool ends_succession(const struct lease_wait *wait, node_id sender, const struct message *m)
{
    // A new leader has sent a heartbeat.
    if (m->type == MESSAGE_BEAT) {
        return m->epoch > wait->epoch;
    }
    // The successor declines, by responding to the `release` that has named it.
    if (m->type == MESSAGE_RELEASE && sender == wait->who) {
        return m->lease.heard == wait->seq && m->epoch == wait->epoch;
    }
    return false;
}

static void end_successor_waits(struct engine *e, node_id sender, const struct message *m)
{
    for (int i = 0; i < LEASE_WAITS_MAX; i++) {
        struct lease_wait *wait = &e->lease_waits.items[i];
        if (wait->nonce == SUCCESSOR_NONCE && ends_succession(wait, sender, m)) {
            end_wait(e, wait);
        }
    }
}

// Extends the wait for the sender of a claim or heartbeat.
static void lengthen(struct engine *e, struct lease_wait *wait, const struct message *m)
{
    struct node *node = nodes_get(&e->nodes, wait->who);
    int64_t length_ns = span_ns(e, m, NS_PER_MS);
    int64_t end_ns = e->now_ns + length_ns;
    if (!name_equal(m->lease.deputy, e->config.name)) {
        end_ns += e->params.gap_ns;
    }
    wait->end_ns = later(wait->end_ns, end_ns);
    wait->is_leader = m->type == MESSAGE_BEAT;
    node->has_rejoined = false;
    e->lease_waits.length_ns = length_ns;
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
        // A third node passes the rest of its own wait on to a newcomer, with the extra gap.
        int64_t end_ns = e->now_ns + span_ns(e, m, e->params.gap_ns + NS_PER_MS);
        wait->end_ns = later(wait->end_ns, end_ns);
    } else {
        lengthen(e, wait, m);
    }
    return true;
}

bool lease_waits_follow(struct engine *e, node_id sender, const struct message *heartbeat)
{
    struct lease_waits *waits = &e->lease_waits;
    bool is_same = sender == waits->leader && heartbeat->nonce == waits->leader_nonce;
    if (!is_same && heartbeat->epoch < waits->leader_epoch && lease_waits_leader(e) != NULL) {
        // Of two leaders, the one with the lower epoch yields, or stays under a new epoch if it has
        // more support (rule L4). Until then, this node follows the higher epoch.
        return false;
    }
    bool is_new = !is_same || heartbeat->epoch != waits->leader_epoch;

    node_id deputy = nodes_find(&e->nodes, heartbeat->lease.deputy);
    waits->leader = sender;
    waits->leader_nonce = heartbeat->nonce;
    waits->leader_epoch = heartbeat->epoch;
    waits->deputy = deputy != NODE_UNKNOWN ? deputy : NODE_ABSENT;
    waits->resumer = NODE_ABSENT;

    // This leader has outwaited any silent one whose lease is no longer than its own, so the wait
    // after a connection shrinks to its minimum. A leader with a shorter lease, such as an idle
    // agent that has just started, may not have (rule L1).
    if (span_ns(e, heartbeat, NS_PER_MS) >= lease_length_ns(e)) {
        waits->missed_length_ns = 0;
    }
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
    // A copy of the same `release` does not restart the wait.
    if (wait->seq != release->lease.seq || wait->epoch != release->epoch) {
        wait->seq = release->lease.seq;
        wait->epoch = release->epoch;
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

// --- Disconnects and reconnects ------------------------------------------------------------------

// Another node may have obtained a lease while messages were being lost, so this node assumes a
// length for that lease: that of its own, or of the last one that it has seen (rule L1).
void lease_waits_resume(struct engine *e)
{
    struct lease_waits *waits = &e->lease_waits;
    // The votes exclude a leader that this node has missed, so only its first connection starts a
    // wait (rule U1).
    if (is_voting(e) && waits->resumed_ns != LONG_AGO_NS) {
        return;
    }

    waits->resumed_ns = e->now_ns;
    if (!is_voting(e)) {
        waits->missed_length_ns = later(waits->length_ns, lease_length_ns(e));
    }
}

void lease_waits_stated(struct engine *e, int64_t length_ns)
{
    struct lease_waits *waits = &e->lease_waits;
    if (!is_voting(e)) {
        length_ns = earlier(length_ns, params_lease_ns(&e->params, 0));
        waits->missed_length_ns = later(waits->missed_length_ns, length_ns);
    }
}

// Whether the last leader may still be alive, and only the broker has failed. That leader then gets
// the first chance to lead after the reconnection (rule L9).
static bool leader_may_resume(const struct engine *e)
{
    if (e->lease_waits.leader == NODE_ABSENT) {
        return false;
    }
    const struct node *node = nodes_get(&e->nodes, e->lease_waits.leader);
    if (node->has_left || node->ready == READY_NO) {
        return false;
    }
    // A very recent report that it is gone does not rule it out, because a broker may send one
    // while it shuts down.
    return !node->gone || e->now_ns - node->gone_ns < e->params.gap_ns;
}

// Forgets the leader when this node disconnects, so that the missing heartbeats are not mistaken
// for a failure of the leader. This node still waits for other nodes' leases to expire.
void lease_waits_link_down(struct engine *e, bool was_leader)
{
    struct lease_waits *waits = &e->lease_waits;
    if (was_leader) {
        waits->resumer = SELF;
    } else if (leader_may_resume(e)) {
        waits->resumer = waits->leader;
    }

    waits->leader = waits->deputy = NODE_ABSENT;
    for (int i = 0; i < LEASE_WAITS_MAX; i++) {
        waits->items[i].is_leader = false;
    }
}

// --- Queries -----------------------------------------------------------------------------------

// Returns when the wait after the last connection ends. It lasts for the assumed lease, but at
// least for the shortest one of two gaps, and for the usual extra gap. With a gap of 1.5 s and a
// lease of 10 s, that is 11.5 s, or 4.5 s once the leader has responded.
int64_t connection_wait_end_ns(const struct engine *e)
{
    const struct lease_waits *waits = &e->lease_waits;
    int64_t gap_ns = e->params.gap_ns;
    return waits->resumed_ns + later(waits->missed_length_ns, 2 * gap_ns) + gap_ns;
}

// Nobody waits for a named successor that has left the group (rule L5).
static bool may_skip(const struct engine *e, const struct lease_wait *wait)
{
    return wait->nonce == SUCCESSOR_NONCE && nodes_get(&e->nodes, wait->who)->has_left;
}

// Returns when all waits but `except`, which may be NULL, will have ended.
static int64_t end_without_ns(const struct engine *e, const struct lease_wait *except)
{
    const struct lease_waits *waits = &e->lease_waits;
    int64_t end_ns = connection_wait_end_ns(e);
    // A voter that has just started cannot even vote for itself (rule U2).
    if (is_voting(e)) {
        end_ns = later(end_ns, e->promise.first_ns);
    }

    for (int i = 0; i < LEASE_WAITS_MAX; i++) {
        const struct lease_wait *wait = &waits->items[i];
        if (wait == except || wait->end_ns <= end_ns) {
            continue;
        }
        if (!may_skip(e, wait)) {
            end_ns = wait->end_ns;
        }
    }
    return later(end_ns, waits->overflow_ns);
}

int64_t lease_waits_end_ns(const struct engine *e)
{
    return end_without_ns(e, NULL);
}

int64_t lease_waits_others_end_ns(const struct engine *e)
{
    return end_without_ns(e, lease_waits_leader(e));
}

int64_t lease_waits_last_end_ns(const struct engine *e)
{
    int64_t end_ns = e->lease_waits.overflow_ns;
    for (int i = 0; i < LEASE_WAITS_MAX; i++) {
        end_ns = later(end_ns, e->lease_waits.items[i].end_ns);
    }
    return end_ns;
}

const struct lease_wait *lease_waits_leader(const struct engine *e)
{
    const struct lease_waits *waits = &e->lease_waits;
    for (int i = 0; i < LEASE_WAITS_MAX; i++) {
        const struct lease_wait *wait = &waits->items[i];
        if (wait->who != waits->leader || wait->nonce != waits->leader_nonce) {
            continue;
        }
        if (wait->is_leader && wait->end_ns > e->now_ns) {
            return wait;
        }
    }
    return NULL;
}

bool lease_waits_follows_namesake(const struct engine *e, uint64_t nonce)
{
    const struct lease_wait *wait = lease_waits_leader(e);
    return wait != NULL && wait->who == SELF && wait->nonce == nonce;
}

int64_t lease_waits_leader_until_ns(const struct engine *e)
{
    const struct lease_wait *wait = lease_waits_leader(e);
    if (wait == NULL) {
        return 0;
    }
    // Only the deputy's wait lacks the extra gap.
    return e->lease_waits.deputy == SELF ? wait->end_ns : wait->end_ns - e->params.gap_ns;
}

// --- A leader that falls silent (rule L1) --------------------------------------------------------

int64_t lease_waits_timeout_ns(const struct engine *e)
{
    int64_t at_ns = NEVER;
    for (int i = 0; i < LEASE_WAITS_MAX; i++) {
        const struct lease_wait *wait = &e->lease_waits.items[i];
        if (wait->is_leader) {
            at_ns = earlier(at_ns, wait->end_ns);
        }
    }
    return at_ns;
}

// Whether this node's connection still worked half a gap after `since_ns`: it has received any
// message since then (`heard_ns`), or the server has acknowledged a later packet (`acked_ns`).
// Always true for a transport without acknowledgements.
static bool link_has_worked(const struct engine *e, int64_t since_ns)
{
    int64_t worked_ns = later(e->own_turn.acked_ns, e->index.heard_ns);
    return !has_server(e) || worked_ns > since_ns + e->params.gap_ns / 2;
}

// Whether the leader has probably failed, now that the wait for it has run out.
static bool leader_has_failed(const struct engine *e, const struct lease_wait *wait)
{
    const struct node *node = nodes_get(&e->nodes, wait->who);
    // It has sent `init` since its last heartbeat, so only its role has ended. A node on Serf, or
    // with a key, is never reported as present, but its end is noticed like any other member's.
    if (node->has_rejoined && (node->present || has_server(e))) {
        return false;
    }
    // It has only just sent another message.
    if (e->now_ns - node->last_message_ns < e->params.gap_ns) {
        return false;
    }
    // Another process has that name by now, which may be this one.
    if (wait->who == SELF || node->incarnation != wait->nonce) {
        return false;
    }
    // If nothing else has arrived either, the fault may be in this node's own connection.
    return link_has_worked(e, node->last_message_ns);
}

node_id lease_waits_take_timed_out(struct engine *e)
{
    for (int i = 0; i < LEASE_WAITS_MAX; i++) {
        struct lease_wait *wait = &e->lease_waits.items[i];
        if (wait->is_leader && wait->end_ns <= e->now_ns) {
            wait->is_leader = false;
            return leader_has_failed(e, wait) ? wait->who : NODE_ABSENT;
        }
    }
    return NODE_ABSENT;
}
