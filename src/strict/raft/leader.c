// SPDX-License-Identifier: MIT
#include "leader.h"

#include "configuration.h"
#include "output.h"
#include "term.h"

#include <assert.h>

// Overhead of each entry in an append message.
enum { ENTRY_HEADER_BYTES = 16 };

// Flow control: the unacknowledged data sent to a peer is limited to this many append messages of
// maximum size.
enum { WINDOW_MESSAGES = 4 };

// Returns the heartbeat interval: a tenth of the shortest election timeout of any member (rule
// Q11).
static int64_t heartbeat_ns(const struct raft *r)
{
    return r->leader.shortest_ns / 10;
}

// Returns when the leader's lease ends if it is based on heartbeats sent at `round_ns`. Followers
// elect no one else for a full election timeout, and the lease uses only 90 % of that. The margin
// lets every clock run up to 5 % fast or slow: 0.9 / 0.95 < 1 / 1.05 (rule Q5).
static int64_t lease_end_ns(int64_t round_ns, int64_t election_ns)
{
    return round_ns + election_ns * 9 / 10;
}

// --- Peers ---------------------------------------------------------------------------------------

static struct progress *find_peer(struct raft *r, uint64_t id)
{
    for (uint32_t i = 0; i < r->leader.count; i++) {
        if (r->leader.peers[i].id == id) {
            return &r->leader.peers[i];
        }
    }
    return NULL;
}

const struct progress *leader_progress(const struct raft *r, uint64_t id)
{
    for (uint32_t i = 0; i < r->leader.count; i++) {
        if (r->leader.peers[i].id == id) {
            return &r->leader.peers[i];
        }
    }
    return NULL;
}

// Starts searching for the last entry at which the peer's log matches, with an append that begins
// at log index `next`.
static void probe(struct progress *peer, uint64_t next)
{
    peer->mode = PROGRESS_PROBE;
    peer->next = next;
    peer->progress_ns = LONG_AGO_NS;
}

// Returns whether the peer's acknowledgements count towards a majority. They do not while the peer
// is recovering from data loss. A cluster of two voters is the exception: every majority includes
// the leader, which still has the data (rule Q12).
static bool counts(const struct raft *r, const struct progress *peer)
{
    return peer->barrier == 0 || configuration_is_pair(r);
}

static void update_shortest(struct raft *r)
{
    struct leader_state *leader = &r->leader;
    leader->shortest_ns = r->config.election_ns;
    for (uint32_t i = 0; i < leader->count; i++) {
        int64_t election_ns = leader->peers[i].election_ns;
        if (election_ns != 0 && election_ns < leader->shortest_ns) {
            leader->shortest_ns = election_ns;
        }
    }
    if (leader->due_ns > r->now_ns + heartbeat_ns(r)) {
        leader->due_ns = r->now_ns;
    }
}

void leader_on_configuration(struct raft *r)
{
    struct leader_state *leader = &r->leader;
    const struct raft_members *members = &r->configuration.members;
    for (uint32_t i = leader->count; i-- > 0;) {
        if (configuration_find(members, leader->peers[i].id) == NULL) {
            leader->leaving = leader->peers[i].id;
            leader->peers[i] = leader->peers[--leader->count];
        }
    }
    for (uint32_t i = 0; i < members->count; i++) {
        uint64_t id = members->list[i].id;
        if (id != r->config.id && find_peer(r, id) == NULL) {
            struct progress *peer = &leader->peers[leader->count++];
            *peer = (struct progress){.id = id, .heard_ns = LONG_AGO_NS};
            probe(peer, r->durable.log.last + 1);
        }
    }
    update_shortest(r);
}

void leader_append(struct raft *r, const struct raft_entry *entry)
{
    struct raft_entry stamped = *entry;
    stamped.term = r->term.number;
    raft_log_record_append(r, &stamped);
    configuration_on_append(r);
    r->leader.has_unsent = true;
}

void leader_begin(struct raft *r)
{
    // Keep the time of the last heartbeat from earlier terms: these times identify heartbeats, so
    // they must never decrease.
    int64_t round_ns = r->leader.round_ns;
    term_become_leader(r);
    r->leader = (struct leader_state){.elected_ns = r->now_ns,
                                      .round_ns = round_ns,
                                      .due_ns = r->now_ns,
                                      .outpaced_ns = RAFT_NEVER};
    leader_on_configuration(r);
    leader_append(r, &(struct raft_entry){.type = RAFT_NOOP});
    r->leader.first = r->durable.log.last;
}

// --- Recovery of peers that have lost data (rule Q12) --------------------------------------------

// Forgets how much of the log the peer has acknowledged, and starts a new search for the last entry
// that both logs share.
static void forget_match(struct raft *r, struct progress *peer)
{
    peer->match = peer->reported = 0;
    if (peer->mode != PROGRESS_SNAPSHOT) {
        probe(peer, r->durable.log.last + 1);
    }
    r->leader.has_unsent = true;
}

// Updates the leader's record of whether the peer is recovering from data loss, using the peer's
// response `m`. Returns false if `m` must be ignored because it was sent before the loss.
static bool track_catch_up(struct raft *r, struct progress *peer, const struct raft_message *m)
{
    if (m->catch_up != 0 && m->catch_up != peer->catch_up) {
        peer->catch_up = m->catch_up;
        peer->barrier = r->durable.log.last + 1;
        peer->forgotten_ns = peer->promised_ns;
        forget_match(r, peer);
    }
    peer->awaits_release = m->catch_up != 0;
    return peer->barrier == 0 || m->catch_up != 0;
}

// Returns whether a peer that lost its stored data has recovered and may vote again. The leader
// appended a marker entry after the loss, at log index `barrier`. All of these must hold:
//  - The marker is committed. A candidate that got a vote which the peer forgot then cannot win.
//  - The peer has stored the marker, and thus every entry that it acknowledged before the loss.
//  - The time for which the peer had promised not to vote for others has passed (rule Q3).
static bool has_caught_up(const struct raft *r, const struct progress *peer)
{
    return r->committed >= peer->barrier && peer->match >= peer->barrier &&
           r->now_ns >= peer->forgotten_ns;
}

void leader_poll_catch_ups(struct raft *r)
{
    for (uint32_t i = 0; i < r->leader.count; i++) {
        struct progress *peer = &r->leader.peers[i];
        if (peer->barrier > r->durable.log.last && r->transfer.to == 0 &&
            raft_log_has_capacity(&r->durable.log, 0, false)) {
            leader_append(r, &(struct raft_entry){.type = RAFT_NOOP});
        } else if (peer->barrier != 0 && has_caught_up(r, peer)) {
            peer->barrier = 0;
            leader_request_round(r);
        }
    }
}

// --- Append responses ----------------------------------------------------------------------------

static void on_rejected(struct raft *r, struct progress *peer, const struct raft_message *m)
{
    bool is_stale =
        peer->mode == PROGRESS_SNAPSHOT || m->index <= peer->match || m->index >= peer->next;
    if (is_stale) {
        return;
    }
    uint64_t match = m->index_hint < m->index ? m->index_hint : m->index - 1;
    match = match < r->durable.log.base
                ? match
                : raft_log_before_term(&r->durable.log, match, m->index_term);
    probe(peer, (match > peer->match ? match : peer->match) + 1);
    r->leader.has_unsent = true;
}

// Returns whether the leader should send the peer its newer commit index, so that the peer can
// apply entries that it already has. This arises when faster peers committed those entries first.
static bool needs_commit_update(const struct raft *r, const struct progress *peer)
{
    return peer->reported < r->committed && peer->reported < peer->match;
}

static void on_accepted(struct raft *r, struct progress *peer, uint64_t index)
{
    if (index > peer->match) {
        peer->match = index;
        peer->progress_ns = r->now_ns;
    }
    if (peer->mode == PROGRESS_PROBE && index + 1 >= peer->next) {
        peer->mode = PROGRESS_PIPELINE;
    }
    if (peer->next <= peer->match) {
        peer->next = peer->match + 1;
    }
    r->leader.has_unsent |= peer->next <= r->durable.log.last || needs_commit_update(r, peer);
}

// Returns the time until which a majority of the current voters has promised to elect no other
// leader (rule Q5).
static int64_t quorum_promise_ns(const struct raft *r)
{
    uint64_t promises[RAFT_VOTERS_MAX];
    int64_t own_ns = lease_end_ns(r->leader.round_ns, r->config.election_ns);
    uint32_t count = 0;
    for (uint32_t i = 0; i < r->configuration.members.count; i++) {
        const struct raft_member *member = &r->configuration.members.list[i];
        if (member->votes) {
            const struct progress *peer = leader_progress(r, member->id);
            promises[count++] = (uint64_t)(peer != NULL ? peer->promised_ns : own_ns);
        }
    }
    return (int64_t)configuration_quorum_value(promises, count);
}

bool leader_voters_back_lease(const struct raft *r)
{
    return r->leader.lease_ns <= r->now_ns || quorum_promise_ns(r) >= r->leader.lease_ns;
}

// Finds the latest heartbeat that a majority of voters has acknowledged, and extends the leader's
// lease accordingly. The results remain valid after one voter is added or removed, because any old
// majority shares a voter with any new majority.
static void update_quorum_round(struct raft *r)
{
    uint64_t rounds[RAFT_VOTERS_MAX];
    uint32_t count = 0;
    for (uint32_t i = 0; i < r->configuration.members.count; i++) {
        const struct raft_member *member = &r->configuration.members.list[i];
        if (member->votes) {
            const struct progress *peer = leader_progress(r, member->id);
            rounds[count++] = (uint64_t)(peer != NULL ? peer->round_ns : r->leader.round_ns);
        }
    }
    int64_t quorum_round_ns = (int64_t)configuration_quorum_value(rounds, count);
    if (quorum_round_ns > r->leader.quorum_round_ns) {
        r->leader.quorum_round_ns = quorum_round_ns;
    }
    int64_t lease_ns = quorum_promise_ns(r);
    if (lease_ns > r->leader.lease_ns) {
        r->leader.lease_ns = lease_ns;
    }
}

// Records that the peer has acknowledged the heartbeat sent at `round_ns`. The peer then votes for
// no one else for one election timeout, which lets the leader extend its lease. The shorter of the
// peer's and the leader's timeout is used (rule Q11).
static void on_round_acknowledged(struct raft *r, struct progress *peer, int64_t round_ns)
{
    int64_t election_ns =
        peer->election_ns < r->config.election_ns ? peer->election_ns : r->config.election_ns;
    int64_t promised_ns = lease_end_ns(round_ns, election_ns);
    peer->promised_ns = promised_ns > peer->promised_ns ? promised_ns : peer->promised_ns;
    peer->round_ns = round_ns;
    update_quorum_round(r);
}

void leader_receive_append_response(struct raft *r, const struct raft_message *m)
{
    struct progress *peer = find_peer(r, m->from);
    if (peer == NULL || m->round_ns > r->leader.round_ns || m->index > r->durable.log.last ||
        !track_catch_up(r, peer, m)) {
        return;
    }
    peer->heard_ns = r->now_ns;
    peer->is_disconnected = false;
    if (m->election_ns != peer->election_ns) {
        peer->election_ns = m->election_ns;
        update_shortest(r);
    }
    if (m->round_ns > peer->round_ns && counts(r, peer)) {
        on_round_acknowledged(r, peer, m->round_ns);
    }
    if (m->ok) {
        on_accepted(r, peer, m->index);
    } else {
        on_rejected(r, peer, m);
    }
}

void leader_on_snapshot_sent(struct raft *r, uint64_t id)
{
    struct progress *peer = find_peer(r, id);
    if (peer != NULL && peer->mode == PROGRESS_SNAPSHOT) {
        probe(peer, r->durable.log.last + 1);
        r->leader.has_unsent = true;
    }
}

void leader_on_connection_lost(struct raft *r, uint64_t id)
{
    struct progress *peer = find_peer(r, id);
    if (peer == NULL) {
        return;
    }

    peer->is_disconnected = true;
    if (peer->mode != PROGRESS_SNAPSHOT) {
        probe(peer, peer->match + 1);
    }
}

// --- Commit index --------------------------------------------------------------------------------

static void send_removal_notice(struct raft *r, struct raft_effects *fx)
{
    if (r->leader.leaving != 0 && r->committed >= r->configuration.index) {
        output_message(r, fx, RAFT_REMOVAL_NOTICE, r->leader.leaving)->index =
            r->configuration.index;
        r->leader.leaving = 0;
    }
}

// Commits the entries that a majority has stored, but only if the last of them belongs to the
// current term. Entries of earlier terms are committed only together with such an entry (rule Q8).
void leader_advance_commit(struct raft *r, struct raft_effects *fx)
{
    uint64_t stored[RAFT_VOTERS_MAX];
    uint32_t count = 0;
    for (uint32_t i = 0; i < r->configuration.members.count; i++) {
        const struct raft_member *member = &r->configuration.members.list[i];
        if (member->votes) {
            const struct progress *peer = leader_progress(r, member->id);
            stored[count++] = peer == NULL ? r->durable.stored : counts(r, peer) ? peer->match : 0;
        }
    }
    uint64_t index = configuration_quorum_value(stored, count);
    if (index > r->committed && raft_log_term(&r->durable.log, index) == r->term.number) {
        raft_log_commit(r, index);
        term_on_leader_commit(r);
        r->leader.has_unsent = true;
        send_removal_notice(r, fx);
    }
    if (r->committed > r->durable.stored && r->leader.outpaced_ns == RAFT_NEVER) {
        r->leader.outpaced_ns = r->now_ns;
    }
}

// --- Sending -------------------------------------------------------------------------------------

void leader_request_round(struct raft *r)
{
    r->leader.due_ns = r->now_ns;
}

// Starts a heartbeat round if one is due. The start time identifies the round, so each round gets a
// later time than the previous one.
bool leader_start_round(struct raft *r)
{
    if (r->now_ns < r->leader.due_ns) {
        return false;
    }
    r->leader.round_ns = r->now_ns > r->leader.round_ns ? r->now_ns : r->leader.round_ns + 1;
    r->leader.due_ns = r->now_ns + heartbeat_ns(r);
    r->leader.has_unsent = true;
    update_quorum_round(r); // with a single voter, the round needs no responses
    return true;
}

static struct raft_message *emit_append(const struct raft *r, struct raft_effects *fx,
                                        const struct progress *peer, uint64_t index)
{
    struct raft_message *m = output_message(r, fx, RAFT_APPEND, peer->id);
    m->index = index;
    m->index_term = raft_log_term(&r->durable.log, index);
    m->commit = r->committed;
    if (peer->awaits_release && peer->barrier == 0) {
        m->catch_up = peer->catch_up;
    } else if (!peer->awaits_release && peer->barrier != 0) {
        // The peer has stopped reporting its unfinished recovery from data loss, so it may have
        // lost data again. Make it start over, by claiming that it acknowledged a log index that it
        // cannot have (rule Q12).
        m->index_hint = RAFT_NUMBER_MAX - 1;
    } else {
        m->index_hint = peer->match;
    }
    m->round_ns = r->leader.round_ns;
    return m;
}

// Sends a heartbeat: an AppendEntries message without entries. Its "previous entry" is one that the
// peer is known to have, so the peer always accepts the message and can respond at once.
static void send_heartbeat(const struct raft *r, struct progress *peer, bool wants_response,
                           struct raft_effects *fx)
{
    uint64_t index = peer->match >= r->durable.log.base ? peer->match : 0;
    struct raft_message *m = emit_append(r, fx, peer, index);
    m->round_ns = wants_response ? m->round_ns : 0;
    peer->reported = r->committed < index ? r->committed : index;
}

// Returns how many entries from `next` fit in one message; at least 1 unless there are none.
static uint32_t batch_size(const struct raft *r, uint64_t next)
{
    uint32_t count = 0, bytes = 0;
    for (uint64_t i = next; i <= r->durable.log.last; i++) {
        bytes += raft_log_get(&r->durable.log, i).len + ENTRY_HEADER_BYTES;
        if (count > 0 && bytes > r->config.append_max) {
            break;
        }
        count++;
    }
    return count;
}

static void send_entries(const struct raft *r, struct progress *peer, struct raft_effects *fx)
{
    struct raft_message *m = emit_append(r, fx, peer, peer->next - 1);
    m->count = batch_size(r, peer->next);
    if (peer->mode == PROGRESS_PIPELINE && peer->next == peer->match + 1) {
        // Nothing was in flight, so the retransmission timeout starts now.
        peer->progress_ns = r->now_ns;
    } else if (peer->mode == PROGRESS_PROBE) {
        peer->progress_ns = r->now_ns;
        return; // the peer may reject these entries, so advance `next` only on its response
    }
    peer->next += m->count;
    peer->reported = r->committed < peer->next ? r->committed : peer->next - 1;
}

// Returns whether log entries may be sent to the peer now. If the peer has acknowledged nothing new
// for half an election timeout, the unacknowledged entries are resent, one message at a time.
static bool may_send(const struct raft *r, struct progress *peer)
{
    const struct raft_log *log = &r->durable.log;
    bool is_stuck =
        peer->next > peer->match + 1 && r->now_ns - peer->progress_ns > r->config.election_ns / 2;
    switch (peer->mode) {
    case PROGRESS_PROBE:
        return r->now_ns - peer->progress_ns >= heartbeat_ns(r);
    case PROGRESS_PIPELINE:
        if (is_stuck) {
            probe(peer, peer->match + 1);
            return true;
        }
        return peer->next <= log->last &&
               (peer->match < log->base || peer->next == peer->match + 1 ||
                raft_log_span(log, peer->match + 1, peer->next - 1) <
                    WINDOW_MESSAGES * r->config.append_max);
    case PROGRESS_SNAPSHOT:
        return false;
    }
    return false;
}

static void send_to(const struct raft *r, struct progress *peer, bool round,
                    struct raft_effects *fx)
{
    bool sends_entries = may_send(r, peer);
    if (sends_entries && peer->next <= r->durable.log.base) {
        peer->mode = PROGRESS_SNAPSHOT;
        output_effect(fx, RAFT_SEND_SNAPSHOT)->id = peer->id;
        sends_entries = false;
    }
    if (sends_entries) {
        send_entries(r, peer, fx);
    }
    if (round || (!sends_entries && needs_commit_update(r, peer))) {
        send_heartbeat(r, peer, round, fx);
    }
}

// Sends each peer at most one append with entries, plus a heartbeat if a heartbeat round is
// starting. If more entries could be sent, the next timer is due immediately.
void leader_send(struct raft *r, bool round, struct raft_effects *fx)
{
    if (!r->leader.has_unsent) {
        return;
    }
    r->leader.has_unsent = false;
    for (uint32_t i = 0; i < r->leader.count; i++) {
        struct progress *peer = &r->leader.peers[i];
        send_to(r, peer, round, fx);
        r->leader.has_unsent |= peer->mode == PROGRESS_PIPELINE && may_send(r, peer);
    }
}

// --- Lease and quorum check ----------------------------------------------------------------------

bool leader_has_committed_in_term(const struct raft *r)
{
    return r->term.state == STATE_LEADER && r->committed >= r->leader.first;
}

int64_t leader_lease_ns(const struct raft *r)
{
    return r->leader.quorum_round_ns > 0 ? r->leader.lease_ns : LONG_AGO_NS;
}

bool leader_is_removed(const struct raft *r)
{
    return r->committed >= r->configuration.index &&
           !configuration_has_voter(&r->configuration.members, r->config.id);
}

static int64_t quorum_deadline_ns(const struct raft *r)
{
    int64_t from_ns = r->leader.quorum_round_ns > r->leader.elected_ns ? r->leader.quorum_round_ns
                                                                       : r->leader.elected_ns;
    return from_ns + r->config.election_ns;
}

void leader_check_quorum(struct raft *r)
{
    if (r->now_ns >= quorum_deadline_ns(r)) {
        term_step_down(r, RAFT_END_LEASE);
    }
}

void leader_on_stored(struct raft *r)
{
    r->leader.outpaced_ns = RAFT_NEVER;
}

// Returns whether the leader should step down because its disk is slow. That is so in two cases:
//  - For raft_log_stall_ns(), the others have been committing entries that this disk still lacks.
//  - A write has been pending three times that long. This limit is higher because the other
//    members' disks may be just as slow.
bool leader_is_disk_stalled(const struct raft *r)
{
    return r->now_ns - r->leader.outpaced_ns >= raft_log_stall_ns(r) ||
           r->now_ns - r->durable.unsaved_since_ns >= 3 * raft_log_stall_ns(r);
}

int64_t leader_due_ns(const struct raft *r)
{
    int64_t due_ns =
        r->leader.due_ns < quorum_deadline_ns(r) ? r->leader.due_ns : quorum_deadline_ns(r);
    return r->leader.has_unsent ? r->now_ns : due_ns;
}
