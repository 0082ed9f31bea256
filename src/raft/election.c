// SPDX-License-Identifier: MIT
#include "election.h"

#include "leader.h"
#include "output.h"
#include "term.h"
#include "voters.h"

// --- Requesting votes ----------------------------------------------------------------------------

static uint64_t last_term(const struct raft *r)
{
    return entries_term(&r->keep.log, r->keep.log.last);
}

static void ask_all(struct raft *r, struct raft_effects *fx)
{
    for (uint32_t i = 0; i < r->roll.members.count; i++) {
        const struct raft_member *member = &r->roll.members.list[i];
        if (member->votes && member->id != r->config.id) {
            struct raft_message *m = emit_message(r, fx, RAFT_ASK_VOTE, member->id);
            m->pre = r->term.office == ASKS;
            m->term += m->pre;
            m->by_transfer = r->poll.by_transfer;
            m->index = r->keep.log.last;
            m->index_term = last_term(r);
            m->round_ns = r->poll.round_ns;
        }
    }
}

static void stand(struct raft *r, bool by_transfer, struct raft_effects *fx)
{
    term_stand(r);
    r->poll = (struct poll){
        .round_ns = r->now_ns, .by_transfer = by_transfer, .own_seq = r->keep.promise_seq};
    ask_all(r, fx);
}

// On reaching a majority, a pre-candidate becomes a candidate and a candidate becomes the leader.
static void count(struct raft *r, struct raft_effects *fx)
{
    bool is_voter = voters_has(&r->roll.members, r->config.id);
    uint32_t votes = r->poll.count + (is_voter && r->poll.own_seq == 0);
    if (votes <= voters_count(&r->roll.members) / 2) {
        return;
    }
    if (r->term.office == ASKS) {
        stand(r, false, fx);
    } else if (r->term.office == STANDS) {
        lead_begin(r);
    }
}

// Q2: starts a pre-vote. A new leader must append an entry, so a member with a full log does not
// campaign.
void vote_due(struct raft *r, struct raft_effects *fx)
{
    if (r->now_ns < r->term.stand_ns) {
        return;
    }
    if (!entries_has_room(&r->keep.log, 0, false)) {
        term_wait(r);
        return;
    }
    term_ask(r);
    r->poll = (struct poll){.round_ns = r->now_ns};
    ask_all(r, fx);
    count(r, fx);
}

void vote_now(struct raft *r, struct raft_effects *fx)
{
    if (r->term.office == FOLLOWS && voters_has(&r->roll.members, r->config.id) &&
        entries_has_room(&r->keep.log, 0, false)) {
        stand(r, true, fx);
    }
}

void vote_stored(struct raft *r)
{
    if (r->term.office == STANDS && r->keep.stored_seq >= r->poll.own_seq) {
        r->poll.own_seq = 0;
        count(r, NULL); // a candidate emits no effects here
    }
}

void vote_heard(struct raft *r, const struct raft_message *m, struct raft_effects *fx)
{
    bool fits =
        m->ok && m->round_ns == r->poll.round_ns && voters_has(&r->roll.members, m->from) &&
        (m->pre ? r->term.office == ASKS : r->term.office == STANDS && m->term == r->term.number);
    for (uint32_t i = 0; i < r->poll.count; i++) {
        fits = fits && r->poll.from[i] != m->from;
    }
    if (fits) {
        r->poll.from[r->poll.count++] = m->from;
        count(r, fx);
    }
}

// --- Granting votes ------------------------------------------------------------------------------

// Raft's election restriction: a candidate whose log is behind the voter's may lack committed
// entries.
static bool is_up_to_date(const struct raft *r, const struct raft_message *m)
{
    return m->index_term > last_term(r) ||
           (m->index_term == last_term(r) && m->index >= r->keep.log.last);
}

// Q10: a removed member that missed the notification learns of its removal when requesting a vote.
static void answer_stranger(const struct raft *r, const struct raft_message *m,
                            struct raft_effects *fx)
{
    if (r->committed >= r->roll.index && r->roll.members.count > 0 &&
        voters_find(&r->roll.members, m->from) == NULL) {
        emit_message(r, fx, RAFT_FAREWELL, m->from)->index = r->roll.index;
    }
}

static bool gives(struct raft *r, const struct raft_message *m)
{
    if (m->pre) {
        return m->term > r->term.number && is_up_to_date(r, m);
    }
    if (m->term > r->term.number) {
        term_begin(r, m->term);
    }
    bool may_vote = m->term == r->term.number && r->term.office != LEADS &&
                    (r->term.vote == 0 || r->term.vote == m->from);
    if (!may_vote || !is_up_to_date(r, m)) {
        return false;
    }
    if (r->term.vote == 0) {
        term_vote(r, m->from);
    }
    return true;
}

void vote_asked(struct raft *r, const struct raft_message *m, struct raft_effects *fx)
{
    if (!m->by_transfer && term_is_loyal(r)) { // Q3: leader stickiness
        answer_stranger(r, m, fx);
        return;
    }
    bool ok = gives(r, m);
    struct raft_message *answer = emit_message(r, fx, RAFT_VOTE, m->from);
    answer->ok = ok;
    answer->pre = m->pre;
    answer->round_ns = m->round_ns;
}
