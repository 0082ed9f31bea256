// SPDX-License-Identifier: MIT
#include "election.h"

#include "configuration.h"
#include "leader.h"
#include "output.h"
#include "term.h"

// --- Requesting votes ----------------------------------------------------------------------------

static uint64_t last_term(const struct raft *r)
{
    return raft_log_term(&r->durable.log, r->durable.log.last);
}

static void request_votes(struct raft *r, struct raft_effects *fx)
{
    for (uint32_t i = 0; i < r->configuration.members.count; i++) {
        const struct raft_member *member = &r->configuration.members.list[i];
        if (member->votes && member->id != r->config.id) {
            struct raft_message *m = output_message(r, fx, RAFT_REQUEST_VOTE, member->id);
            m->is_pre_vote = r->term.state == STATE_PRE_CANDIDATE;
            m->term += m->is_pre_vote;
            m->by_transfer = r->election.by_transfer;
            m->index = r->durable.log.last;
            m->index_term = last_term(r);
            m->round_ns = r->election.round_ns;
        }
    }
}

static void campaign(struct raft *r, bool by_transfer, struct raft_effects *fx)
{
    term_become_candidate(r);
    r->election = (struct election){.round_ns = r->now_ns,
                                    .by_transfer = by_transfer,
                                    .self_vote_seq = r->durable.term_vote_seq};
    request_votes(r, fx);
}

// On reaching a majority, a pre-candidate becomes a candidate and a candidate becomes the leader.
static void count_votes(struct raft *r, struct raft_effects *fx)
{
    bool is_voter = configuration_has_voter(&r->configuration.members, r->config.id);
    uint32_t votes = r->election.count + (is_voter && r->election.self_vote_seq == 0);
    if (votes <= configuration_voter_count(&r->configuration.members) / 2) {
        return;
    }
    if (r->term.state == STATE_PRE_CANDIDATE) {
        campaign(r, false, fx);
    } else if (r->term.state == STATE_CANDIDATE) {
        leader_begin(r);
    }
}

// Q2: starts a pre-vote. A new leader must append an entry, so a member with a full log does not
// campaign.
void election_poll(struct raft *r, struct raft_effects *fx)
{
    if (r->now_ns < r->term.election_deadline_ns) {
        return;
    }
    if (!raft_log_has_capacity(&r->durable.log, 0, false)) {
        term_reset_election_timer(r);
        return;
    }
    term_become_pre_candidate(r);
    r->election = (struct election){.round_ns = r->now_ns};
    request_votes(r, fx);
    count_votes(r, fx);
}

void election_campaign_now(struct raft *r, struct raft_effects *fx)
{
    if (r->term.state == STATE_FOLLOWER &&
        configuration_has_voter(&r->configuration.members, r->config.id) &&
        raft_log_has_capacity(&r->durable.log, 0, false)) {
        campaign(r, true, fx);
    }
}

void election_on_stored(struct raft *r)
{
    if (r->term.state == STATE_CANDIDATE && r->durable.stored_seq >= r->election.self_vote_seq) {
        r->election.self_vote_seq = 0;
        count_votes(r, NULL); // a candidate emits no effects here
    }
}

void election_receive_response(struct raft *r, const struct raft_message *m,
                               struct raft_effects *fx)
{
    bool is_valid =
        m->ok && m->round_ns == r->election.round_ns &&
        configuration_has_voter(&r->configuration.members, m->from) &&
        (m->is_pre_vote ? r->term.state == STATE_PRE_CANDIDATE
                        : r->term.state == STATE_CANDIDATE && m->term == r->term.number);
    for (uint32_t i = 0; i < r->election.count; i++) {
        is_valid = is_valid && r->election.from[i] != m->from;
    }
    if (is_valid) {
        r->election.from[r->election.count++] = m->from;
        count_votes(r, fx);
    }
}

// --- Granting votes ------------------------------------------------------------------------------

// Raft's election restriction: a candidate whose log is behind the voter's may lack committed
// entries.
static bool is_up_to_date(const struct raft *r, const struct raft_message *m)
{
    return m->index_term > last_term(r) ||
           (m->index_term == last_term(r) && m->index >= r->durable.log.last);
}

// Q10: a removed member that missed the notification learns of its removal when requesting a vote.
static void notify_non_member(const struct raft *r, const struct raft_message *m,
                              struct raft_effects *fx)
{
    if (r->committed >= r->configuration.index && r->configuration.members.count > 0 &&
        configuration_find(&r->configuration.members, m->from) == NULL) {
        output_message(r, fx, RAFT_REMOVAL_NOTICE, m->from)->index = r->configuration.index;
    }
}

static bool grant_vote(struct raft *r, const struct raft_message *m)
{
    if (m->is_pre_vote) {
        return m->term > r->term.number && is_up_to_date(r, m);
    }
    if (m->term > r->term.number) {
        term_begin(r, m->term);
    }
    bool may_vote = m->term == r->term.number && r->term.state != STATE_LEADER &&
                    (r->term.vote == 0 || r->term.vote == m->from);
    if (!may_vote || !is_up_to_date(r, m)) {
        return false;
    }
    if (r->term.vote == 0) {
        term_vote(r, m->from);
    }
    return true;
}

void election_receive_request(struct raft *r, const struct raft_message *m, struct raft_effects *fx)
{
    if (!m->by_transfer && term_is_sticky(r)) { // Q3: leader stickiness
        notify_non_member(r, m, fx);
        return;
    }
    bool ok = grant_vote(r, m);
    struct raft_message *response = output_message(r, fx, RAFT_VOTE_RESPONSE, m->from);
    response->ok = ok;
    response->is_pre_vote = m->is_pre_vote;
    response->round_ns = m->round_ns;
}
