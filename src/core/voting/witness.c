// SPDX-License-Identifier: MIT
// Decides when this voter opens, uses and closes its connection to the witness, which breaks a tie
// between an even number of voters (rules U4, U5, U7). The witness is a broker. All voters use the
// same client identifier there, so only one of them is connected at a time.
#include "witness.h"

#include "core/base/effects.h"
#include "core/base/lease_query.h"
#include "core/base/predicates.h"
#include "core/lease/candidates.h"
#include "core/lease/lease_waits.h"
#include "core/voting/votes/ballots.h"

#define FAILURE_NS (8 * VOTING_HOLD_NS) // longer than the pause between two tests
#define REQUEST_NS (VOTING_HOLD_NS / 2) // a broker that hangs shows after this time and a lease

static void reset(struct engine *e, enum witness_state state)
{
    struct witness *witness = &e->witness;
    witness->state = state;
    witness->requested_ns = witness->answered_ns = LONG_AGO_NS;
    witness->unanswered_ns = witness->suspected_ns = NEVER;
}

void witness_init(struct engine *e)
{
    reset(e, WITNESS_CLOSED);
    e->witness.opened_ns = e->witness.evicted_ns = LONG_AGO_NS;
}

// --- Who connects (rule U5) ----------------------------------------------------------------------

// Returns from when this node competes for the role, or NEVER.
static int64_t competes_ns(const struct engine *e)
{
    if (e->lease.state == LEASE_CLAIMING) {
        return e->lease.claimed_ns;
    }
    bool is_waiting = e->lease.state == LEASE_IDLE && is_lease_candidate(e, SELF);
    return is_waiting ? lease_waits_end_ns(e) - e->params.gap_ns : NEVER;
}

// Only the leader is in a hurry. An evicted competitor, or leader that cannot serve, stays away
// long enough for the other side's connection to support a claim.
static int64_t open_ns(const struct engine *e)
{
    const struct witness *witness = &e->witness;
    int64_t return_ns = witness->evicted_ns + 2 * VOTING_HOLD_NS;
    if (!holds_lease(e)) {
        return later(competes_ns(e), later(witness->opened_ns + e->params.gap_ns / 2, return_ns));
    }
    if (!e->ballots.needs_witness) {
        return NEVER;
    }
    int64_t repeat_ns = witness->opened_ns + e->params.gap_ns / 8;
    return witness->gives_way ? later(repeat_ns, return_ns) : repeat_ns;
}

static bool must_stay_away(const struct engine *e)
{
    if (holds_lease(e)) {
        return e->witness.gives_way && e->ballots.needs_witness;
    }
    return competes_ns(e) <= e->now_ns;
}

static void disconnect(struct engine *e, struct effects *fx)
{
    if (e->witness.state != WITNESS_CLOSED) {
        reset(e, WITNESS_CLOSED);
        emit_witness(fx, WITNESS_DISCONNECT);
    }
}

void witness_connect(struct engine *e, struct effects *fx)
{
    disconnect(e, fx);
    reset(e, WITNESS_OPENING);
    e->witness.opened_ns = e->now_ns;
    e->witness.attempts++;
    emit_witness(fx, WITNESS_CONNECT);
}

void witness_heartbeat_received(struct engine *e, const struct message *heartbeat,
                                struct effects *fx)
{
    if (uses_witness(e) && e->witness.state == WITNESS_CLOSED && e->lease.state == LEASE_IDLE &&
        !heartbeat->lease.witness && name_equal(heartbeat->lease.deputy, e->config.name) &&
        e->now_ns - e->witness.opened_ns >= e->params.gap_ns / 2) {
        witness_connect(e, fx);
    }
}

// --- The connection (rules U4, U7) ---------------------------------------------------------------

static void handle_answer(struct engine *e, int64_t sent_ns, struct effects *fx)
{
    struct witness *witness = &e->witness;
    witness->answered_ns = later(witness->answered_ns, sent_ns);
    witness->unanswered_ns =
        witness->answered_ns >= witness->requested_ns ? NEVER : witness->requested_ns;
    if (sent_ns >= witness->suspected_ns && !witness->is_shared) {
        witness->is_shared = true;
        emit_note(fx, NOTE_WITNESS_SHARED, NAME_NONE);
    }
}

void witness_input(struct engine *e, const struct input *input, struct effects *fx)
{
    struct witness *witness = &e->witness;
    bool is_open = witness->state == WITNESS_OPEN;
    if (input->type == INPUT_WITNESS_UP && witness->state == WITNESS_OPENING) {
        reset(e, WITNESS_OPEN);
        witness->accepted_ns = e->now_ns;
        witness->has_failed = false;
    } else if (input->type == INPUT_WITNESS_DOWN) {
        if (is_open && must_stay_away(e)) {
            witness->evicted_ns = e->now_ns;
        }
        witness->has_failed = !is_open;
        witness->failed_ns = e->now_ns;
        reset(e, WITNESS_CLOSED);
    } else if (input->type == INPUT_WITNESS_ANSWER && is_open &&
               input->sent_ns >= witness->accepted_ns) {
        handle_answer(e, earlier(input->sent_ns, e->now_ns), fx);
    } else if (input->type == INPUT_WITNESS_PROBE) {
        witness->is_unreachable = input->number == WITNESS_UNREACHABLE;
        witness->attempts += input->number == WITNESS_MOVED; // spoils a test in progress
        if (input->number == WITNESS_MOVED && is_open) {
            disconnect(e, fx);
        }
    } else if (input->type == INPUT_SERVING) {
        witness->gives_way = input->number == 0;
    }
}

void witness_set_shared(struct engine *e, bool is_shared)
{
    e->witness.is_shared = is_shared;
}

void witness_held_by_other(struct engine *e, int64_t sent_ns)
{
    struct witness *witness = &e->witness;
    if (witness->state == WITNESS_OPEN && sent_ns > witness->accepted_ns + 3 * VOTING_HOLD_NS) {
        witness->suspected_ns = earlier(witness->suspected_ns, e->now_ns);
    }
}

bool witness_is_ready(const struct engine *e)
{
    const struct witness *witness = &e->witness;
    return witness->state == WITNESS_OPEN &&
           e->now_ns - witness->accepted_ns >= VOTING_HOLD_NS + e->params.gap_ns / 4 &&
           e->now_ns - witness->answered_ns < 2 * VOTING_HOLD_NS;
}

// --- Time ----------------------------------------------------------------------------------------

static int64_t close_ns(const struct engine *e)
{
    int64_t since_ns = e->witness.unanswered_ns;
    return since_ns != NEVER ? since_ns + lease_length_ns(e) : NEVER;
}

static int64_t request_ns(const struct engine *e)
{
    int64_t last_ns = e->witness.requested_ns;
    bool decides = e->ballots.needs_witness && ballots_half_ns(e) > last_ns;
    bool is_tested = e->proof.phase == PROOF_HOLDING && e->proof.phase_ns > last_ns;
    return decides || is_tested ? e->now_ns : last_ns + REQUEST_NS;
}

void witness_due(struct engine *e, bool is_timer, struct effects *fx)
{
    struct witness *witness = &e->witness;
    if (!uses_witness(e)) {
        return;
    }
    if (is_witness_proved(e) && e->voter.standby_ns == e->now_ns) {
        witness->has_failed = false; // this node has no reason for another attempt
    }
    if (e->now_ns - witness->failed_ns >= FAILURE_NS) {
        witness->has_failed = false; // without further attempts, the probe decides
    }
    if (witness->state == WITNESS_CLOSED && is_timer && e->now_ns >= open_ns(e)) {
        witness_connect(e, fx);
    } else if (witness->state == WITNESS_OPEN && is_timer && e->now_ns >= close_ns(e)) {
        witness->has_failed = true;
        witness->failed_ns = e->now_ns;
        disconnect(e, fx);
    } else if (witness->state == WITNESS_OPEN && e->now_ns >= request_ns(e)) {
        witness->requested_ns = e->now_ns;
        witness->unanswered_ns = earlier(witness->unanswered_ns, e->now_ns);
        emit_witness(fx, WITNESS_REQUEST);
    }
}

int64_t witness_due_ns(const struct engine *e)
{
    if (!uses_witness(e) || e->witness.state == WITNESS_OPENING) {
        return NEVER;
    }
    return e->witness.state == WITNESS_OPEN ? earlier(close_ns(e), request_ns(e)) : open_ns(e);
}
