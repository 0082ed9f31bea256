// SPDX-License-Identifier: MIT
// Decides when the leader tests the witness, and whether the witness has passed (rule U7). The
// witness is of use only if a new connection displaces the old one, so the leader takes it from its
// deputy, and the deputy takes it back.
#include "proof.h"

#include "core/base/lease_query.h"
#include "core/base/predicates.h"
#include "core/lease/renewal.h"
#include "witness.h"

// A test makes the deputy's connection too young for a claim (rule U4), so tests are rare.
#define VALID_NS (3600 * NS_PER_S)
#define RETRY_FIRST_NS (2 * NS_PER_S)
// Long enough for witness_held_by_other() to show that both connections are served.
#define TAKING_NS (5 * VOTING_HOLD_NS)

// The deputy may pause before it connects (rule U5), and reports the result in its next vote.
static int64_t returning_ns(const struct engine *e)
{
    return 2 * e->params.gap_ns;
}

static void enter(struct engine *e, enum proof_phase phase)
{
    e->proof.phase = phase;
    e->proof.phase_ns = e->now_ns;
}

void proof_reset(struct engine *e)
{
    e->proof = (struct proof){.sent_ns = e->now_ns};
}

// A loss counts only if it follows the leader's connect promptly.
static void handle_changed_connection(struct engine *e)
{
    bool is_prompt = e->witness.state == WITNESS_OPENING ||
                     e->now_ns - e->witness.accepted_ns <= e->params.gap_ns;
    e->proof.has_passed = false;
    if (e->proof.phase == PROOF_TAKING && e->proof.connection == 0 && is_prompt) {
        enter(e, PROOF_HOLDING);
    } else if (e->proof.phase != PROOF_RETURNING) {
        enter(e, PROOF_IDLE);
    }
}

void proof_vote_received(struct engine *e, const struct message *vote, int64_t sent_ns)
{
    struct proof *proof = &e->proof;
    if (sent_ns < proof->sent_ns || nodes_find(&e->nodes, vote->node) != e->lease.newest.deputy) {
        return;
    }
    if (vote->nonce != proof->nonce) {
        proof_reset(e);
    }
    proof->nonce = vote->nonce;
    proof->sent_ns = sent_ns;
    if (vote->lease.connection != proof->connection) {
        proof->connection = vote->lease.connection;
        handle_changed_connection(e);
    }
}

void proof_heartbeat_received(struct engine *e, const struct message *heartbeat)
{
    if (holds_lease(e)) {
        return; // the heartbeat is stale (rule U1)
    }
    proof_reset(e);
    e->proof.has_passed = (heartbeat->lease.proof & PROOF_PASSED) != 0;
    if ((heartbeat->lease.unsafe & UNSAFE_WITNESS) != 0) {
        witness_set_shared(e, true);
    } else if (e->proof.has_passed) {
        witness_set_shared(e, false);
    }
}

static void begin_if_due(struct engine *e, struct effects *fx)
{
    struct proof *proof = &e->proof;
    if (e->now_ns - proof->phase_ns >= VALID_NS) {
        proof->has_passed = false;
    }
    if (proof->has_passed || proof->connection == 0 || e->now_ns < proof->retry_ns) {
        return;
    }
    if (e->witness.is_unreachable || e->witness.state == WITNESS_OPENING) {
        return;
    }
    if (e->now_ns - e->witness.opened_ns < e->params.gap_ns) {
        return; // the previous attempt may still evict the deputy
    }
    proof->retry_ns = e->now_ns + (RETRY_FIRST_NS << proof->doublings);
    proof->doublings += proof->doublings < PROOF_DOUBLINGS_MAX;
    proof->taken = proof->connection;
    enter(e, PROOF_TAKING);
    witness_connect(e, fx);
}

static void advance(struct engine *e, struct effects *fx)
{
    struct proof *proof = &e->proof;
    bool is_closed = e->witness.state == WITNESS_CLOSED;
    switch (proof->phase) {
    case PROOF_IDLE:
        begin_if_due(e, fx);
        break;
    case PROOF_TAKING:
        if (is_closed || e->now_ns - proof->phase_ns >= TAKING_NS) {
            enter(e, PROOF_IDLE);
        }
        break;
    case PROOF_HOLDING:
        if (is_closed) {
            enter(e, PROOF_IDLE); // a restart of the broker closes both connections
        } else if (e->witness.answered_ns >= proof->phase_ns) {
            enter(e, PROOF_RETURNING);
        }
        break;
    case PROOF_RETURNING:
        // After a failed attempt, the deputy may have reached a broker that has replaced this one.
        if (e->now_ns - proof->phase_ns >= returning_ns(e)) {
            enter(e, PROOF_IDLE);
        } else if (is_closed && proof->connection == proof->taken + 1) {
            enter(e, PROOF_IDLE);
            proof->has_passed = true;
            proof->doublings = 0;
            witness_set_shared(e, false);
        }
        break;
    }
}

void proof_due(struct engine *e, struct effects *fx)
{
    if (e->lease.state == LEASE_IDLE) {
        return;
    }
    if (!holds_lease(e) || e->ballots.needs_witness) {
        proof_reset(e); // a test must not close a connection on which the role depends
        return;
    }
    advance(e, fx);
    if (e->proof.phase != PROOF_IDLE && e->now_ns - e->proof.phase_ns < returning_ns(e)) {
        lease_schedule_heartbeat(e); // each phase needs a vote
    }
}
