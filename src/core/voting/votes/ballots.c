// SPDX-License-Identifier: MIT
// Decides which of this node's claims and heartbeats count under voting: those that have a majority
// of the votes, or half of them and the witness (rules U3, U8). It also decides when the leader
// needs the witness (rule U5).
#include "ballots.h"

#include "core/base/lease_query.h"
#include "core/base/predicates.h"
#include "promise.h"

#include <string.h>

void ballots_clear(struct engine *e)
{
    e->ballots.count = 0;
}

void ballots_set_solo(struct engine *e, bool is_solo)
{
    e->ballots.is_solo = is_solo;
}

// Returns a positive number for a majority, and 0 for exactly half of the votes.
static int lead_of(const struct engine *e, uint32_t at)
{
    int votes = 0;
    for (unsigned bits = e->ballots.votes[at]; bits != 0; bits >>= 1) {
        votes += (int)(bits & 1);
    }
    return 2 * votes - (int)e->config.voter_count;
}

static void add_vote(struct engine *e, uint32_t at, int voter)
{
    struct ballots *ballots = &e->ballots;
    if (voter < 0 || (ballots->votes[at] >> voter & 1) != 0) {
        return;
    }
    ballots->votes[at] |= (uint8_t)(1U << voter);
    ballots->voted_ns[at] = e->now_ns;
    if (lead_of(e, at) > 0 && holds_lease(e)) {
        ballots->is_solo = false;
        ballots->needs_witness &= e->now_ns - ballots->sent_ns[at] > e->params.gap_ns / 4;
    }
}

static void drop_oldest(struct ballots *ballots)
{
    size_t count = --ballots->count;
    memmove(ballots->seqs, ballots->seqs + 1, count * sizeof *ballots->seqs);
    memmove(ballots->sent_ns, ballots->sent_ns + 1, count * sizeof *ballots->sent_ns);
    memmove(ballots->voted_ns, ballots->voted_ns + 1, count * sizeof *ballots->voted_ns);
    memmove(ballots->votes, ballots->votes + 1, count * sizeof *ballots->votes);
}

void ballots_open(struct engine *e, const struct message *m)
{
    struct ballots *ballots = &e->ballots;
    if (!promise_give(e, m->nonce, m->lease.seq, m->lease.for_ms)) {
        return;
    }
    if (ballots->count == BALLOTS_MAX) {
        drop_oldest(ballots);
    }
    uint32_t at = ballots->count++;
    ballots->seqs[at] = m->lease.seq;
    ballots->sent_ns[at] = e->now_ns;
    ballots->votes[at] = 0;
    // A claimant uses the witness at once, and as leader keeps it until a majority has voted.
    ballots->needs_witness |= m->type == MESSAGE_CLAIM || ballots->is_solo;
    add_vote(e, at, voter_index(e, e->config.name));
}

int64_t ballots_add_vote(struct engine *e, const struct message *vote)
{
    for (uint32_t at = 0; at < e->ballots.count && vote->lease.to == e->config.nonce; at++) {
        if (e->ballots.seqs[at] == vote->lease.heard) {
            add_vote(e, at, voter_index(e, vote->node));
            return e->ballots.sent_ns[at];
        }
    }
    return LONG_AGO_NS;
}

// Whether the witness has responded to a request that was sent at `since_ns` or later, on a
// connection that is old enough (rule U4).
static bool has_witness_vote(const struct engine *e, int64_t since_ns)
{
    const struct witness *witness = &e->witness;
    int64_t exclusive_ns = witness->accepted_ns + e->params.gap_ns / 4;
    if (witness->is_shared) {
        return false; // rule U7
    }
    if (witness->state != WITNESS_OPEN || witness->answered_ns < since_ns) {
        return false;
    }
    return holds_lease(e) ? exclusive_ns <= lease_until_ns(e)
                          : witness->answered_ns >= exclusive_ns + VOTING_HOLD_NS;
}

int ballots_newest_counted(const struct engine *e)
{
    for (uint32_t at = e->ballots.count; at-- > 0;) {
        int lead = lead_of(e, at);
        if (lead > 0 || e->ballots.is_solo ||
            (lead == 0 && has_witness_vote(e, e->ballots.voted_ns[at]))) {
            return (int)at;
        }
    }
    return -1;
}

int64_t ballots_half_ns(const struct engine *e)
{
    int64_t half_ns = LONG_AGO_NS;
    for (uint32_t at = 0; at < e->ballots.count; at++) {
        half_ns = lead_of(e, at) == 0 ? later(half_ns, e->ballots.voted_ns[at]) : half_ns;
    }
    return half_ns;
}

// The time runs from a message that was really sent, so that a leader that was stalled does not
// take the witness from its deputy.
void ballots_review(struct engine *e, int64_t due_ns)
{
    struct ballots *ballots = &e->ballots;
    for (uint32_t at = 0; at < ballots->count; at++) {
        ballots->needs_witness |=
            ballots->seqs[at] > e->lease.counted.seq &&
            e->now_ns - later(ballots->sent_ns[at], due_ns) >= e->params.gap_ns / 4;
    }
}
