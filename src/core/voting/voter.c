// SPDX-License-Identifier: MIT
// Decides for which claims and heartbeats this node votes, and when (rule U2). It also keeps track
// of which voters are voting, and drives the witness and its test.
#include "voter.h"

#include "core/base/effects.h"
#include "core/base/lease_query.h"
#include "core/base/predicates.h"
#include "core/base/vers.h"
#include "core/lease/candidates.h"
#include "core/lease/renewal.h"
#include "core/voting/votes/ballots.h"
#include "core/voting/votes/promise.h"
#include "proof.h"
#include "witness.h"

void voter_begin_step(struct engine *e)
{
    struct voter *voter = &e->voter;
    if (!is_voting(e) || voter->has_started) {
        return;
    }
    *voter =
        (struct voter){.has_started = true, .answered_ns = LONG_AGO_NS, .standby_ns = LONG_AGO_NS};
    for (uint32_t i = 0; i < e->config.voter_count; i++) {
        voter->voted_ns[i] = LONG_AGO_NS;
    }
    promise_start(e);
    witness_init(e);
}

// --- Inputs --------------------------------------------------------------------------------------

void voter_note_settings(struct engine *e, node_id sender, const struct message *m,
                         struct effects *fx)
{
    if (!is_voting(e)) {
        return;
    }
    struct node *node = nodes_get(&e->nodes, sender);
    bool differs = m->lease.voters != voters_hash(e);
    if (differs && !node->has_other_voters && is_lease_candidate(e, sender)) {
        emit_note(fx, NOTE_OTHER_VOTERS, m->node);
    }
    node->has_other_voters = differs;
}

static void note_vote(struct engine *e, struct name name, bool has_witness, uint32_t proof)
{
    struct voter *voter = &e->voter;
    int index = voter_index(e, name);
    if (index < 0) {
        return;
    }
    voter->voted_ns[index] = e->now_ns;
    if (!uses_witness(e)) {
        return;
    }
    voter->cut_off &= ~(1U << index);
    voter->cut_off |= (proof & PROOF_UNREACHABLE) != 0 ? 1U << index : 0;
    if (has_witness) {
        voter->standby = (uint32_t)index;
        voter->standby_ns = e->now_ns;
    } else if (voter->standby == (uint32_t)index) {
        voter->standby_ns = LONG_AGO_NS;
    }
}

void voter_forget(struct engine *e, struct name name)
{
    int index = voter_index(e, name);
    if (index >= 0) {
        e->voter.voted_ns[index] = LONG_AGO_NS;
    }
}

static void handle_vote(struct engine *e, const struct message *vote)
{
    int64_t sent_ns = ballots_add_vote(e, vote);
    note_vote(e, vote->node, vote->lease.witness, vote->lease.proof);
    if (vote->lease.witness) {
        witness_held_by_other(e, sent_ns);
    }
    if (uses_witness(e)) {
        proof_vote_received(e, vote, sent_ns);
    }
}

void voter_received(struct engine *e, const struct message *m, bool is_current, struct effects *fx)
{
    struct vote_request *request = &e->voter.request;
    if (!is_voting(e) || m->type == MESSAGE_WAIT) {
        return;
    }
    if (m->type == MESSAGE_RELEASE) {
        promise_released(e, m->nonce, m->lease.seq);
        if (m->nonce == request->nonce && m->lease.seq > request->seq) {
            request->nonce = 0;
        }
        if (message_is_vote(m)) {
            handle_vote(e, m);
        }
    } else if (is_current) {
        *request = (struct vote_request){.nonce = m->nonce,
                                         .seq = m->lease.seq,
                                         .epoch = m->epoch,
                                         .read_ns = e->now_ns,
                                         .for_ms = m->lease.for_ms,
                                         .is_claim = m->type == MESSAGE_CLAIM};
    }
    if (m->type == MESSAGE_BEAT && is_current) {
        note_vote(e, m->node, false, m->lease.proof);
        e->voter.leader_unsafe = m->lease.unsafe;
        ballots_set_solo(e, false);
        witness_heartbeat_received(e, m, fx);
        if (uses_witness(e)) {
            proof_heartbeat_received(e, m);
        }
    }
}

void voter_input(struct engine *e, const struct input *input, struct effects *fx)
{
    if (!is_voting(e)) {
        return;
    }
    if (input->type == INPUT_SOLO) {
        emit_note(fx, NOTE_SOLO, NAME_NONE);
        ballots_set_solo(e, true);
        return;
    }
    if (!uses_witness(e)) {
        return;
    }
    if (input->type == INPUT_WITNESS_UP || input->type == INPUT_WITNESS_ANSWER) {
        e->voter.answered_ns = e->now_ns;
    } else if (input->type == INPUT_WITNESS_PROBE && input->number == WITNESS_MOVED) {
        proof_reset(e);
    }
    witness_input(e, input, fx);
}

// --- Voting (rule U2) ----------------------------------------------------------------------------

// A request may wait a little for the end of another promise, because the voters' promises to a
// dead leader end at slightly different times. Only an idle node may send a `release`.
static int64_t vote_ns(const struct engine *e)
{
    const struct vote_request *request = &e->voter.request;
    if (request->nonce == 0 || e->lease.state != LEASE_IDLE) {
        return NEVER;
    }
    int64_t at_ns = later(promise_free_ns(e, request->nonce), e->now_ns);
    return at_ns <= request->read_ns + e->params.gap_ns / 4 ? at_ns : NEVER;
}

static void vote(struct engine *e, struct effects *fx)
{
    const struct vote_request request = e->voter.request;
    bool is_first = !promise_is_to(e, request.nonce);
    e->voter.request.nonce = 0;
    if (is_first && request.is_claim && request.epoch < e->epoch.claimed) {
        // The claimant may have missed a leader. This response makes it claim a higher epoch.
        lease_send_member_heartbeat(e, fx)->epoch = e->epoch.claimed;
        return;
    }
    if (!promise_give(e, request.nonce, request.seq, request.for_ms)) {
        return;
    }
    if (is_first && !e->self.enabled && is_linked(e)) {
        vers_send(e, fx); // the vote alone would make a disabled node look like a candidate
    }
    struct message *m = lease_send_member_heartbeat(e, fx);
    m->lease.to = request.nonce;
    m->lease.heard = request.seq;
    m->lease.witness = witness_is_ready(e) && is_lease_candidate(e, SELF);
    m->lease.proof = proof_flags(e);
    m->lease.connection = e->witness.state == WITNESS_OPEN ? e->witness.attempts : 0;
    note_vote(e, e->config.name, m->lease.witness, 0);
}

void voter_due(struct engine *e, bool is_timer, struct effects *fx)
{
    if (!is_voting(e)) {
        return;
    }
    if (e->now_ns >= vote_ns(e)) {
        vote(e, fx);
    }
    if (holds_lease(e)) {
        note_vote(e, e->config.name, false, 0);
        e->voter.leader_unsafe = 0;
    }
    if (uses_witness(e)) {
        proof_due(e, fx);
    }
    witness_due(e, is_timer, fx);
}

int64_t voter_due_ns(const struct engine *e)
{
    return is_voting(e) ? earlier(vote_ns(e), witness_due_ns(e)) : NEVER;
}

// --- Status --------------------------------------------------------------------------------------

struct voting_status voter_status(const struct engine *e, int64_t now_ns)
{
    const struct voter *voter = &e->voter;
    int64_t since_ns = now_ns - lease_length_ns(e);
    node_id other = candidate_with_other_voters(e);
    struct voting_status status = {
        .lacks_witness = uses_witness(e) && (!voter->has_started || voter->standby_ns < since_ns),
        .is_unproved = uses_witness(e) && !is_witness_proved(e),
        .unsafe = unsafe_flags(e) | voter->leader_unsafe,
        .dissenter = other != NODE_ABSENT ? nodes_name(&e->nodes, other) : NAME_NONE};
    for (uint32_t i = 0; i < e->config.voter_count; i++) {
        status.silent |= !voter->has_started || voter->voted_ns[i] < since_ns ? 1U << i : 0;
    }
    status.cut_off = voter->cut_off & ~status.silent;
    int self = voter_index(e, e->config.name);
    if (self >= 0 && (proof_flags(e) & PROOF_UNREACHABLE) != 0) {
        status.cut_off |= 1U << self;
    }
    return status;
}
