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

// Returns whether the cluster has exactly two voters and this member was its most recent leader.
// Only then may the other voter vote for it despite having lost data (rule Q12). The reason: a
// leader of two voters can change the member list alone, so only the last leader knows that its
// list is current. The other voter cannot have led since without this member's vote.
static bool leads_pair(const struct raft *r)
{
    return r->term.has_led_last && configuration_is_pair(r);
}

static void request_vote(struct raft *r, const struct tally *tally, uint64_t id,
                         struct raft_effects *fx)
{
    struct raft_message *m = output_message(r, fx, RAFT_REQUEST_VOTE, id);
    m->is_pre_vote = r->term.state == STATE_PRE_CANDIDATE;
    m->term += m->is_pre_vote;
    m->by_transfer = tally->by_transfer;
    m->is_pair = leads_pair(r);
    m->index = r->durable.log.last;
    m->index_term = last_term(r);
    m->round_ns = tally->round_ns;
}

static void request_votes(struct raft *r, const struct tally *tally, struct raft_effects *fx)
{
    for (uint32_t i = 0; i < r->configuration.members.count; i++) {
        const struct raft_member *member = &r->configuration.members.list[i];
        if (member->votes && member->id != r->config.id) {
            request_vote(r, tally, member->id, fx);
        }
    }
}

static void campaign(struct raft *r, bool by_transfer, struct raft_effects *fx)
{
    term_become_candidate(r);
    r->election.votes = (struct tally){.round_ns = r->now_ns,
                                       .self_vote_seq = r->durable.term_vote_seq,
                                       .by_transfer = by_transfer};
    request_votes(r, &r->election.votes, fx);
}

void election_on_connected(struct raft *r, uint64_t id, struct raft_effects *fx)
{
    if (r->term.state == STATE_CANDIDATE &&
        configuration_has_voter(&r->configuration.members, id)) {
        request_vote(r, &r->election.votes, id, fx);
    }
}

static bool has_majority(const struct raft *r, const struct tally *tally)
{
    bool is_voter = configuration_has_voter(&r->configuration.members, r->config.id);
    uint32_t votes = tally->count + (is_voter && tally->self_vote_seq == 0);
    return votes > configuration_voter_count(&r->configuration.members) / 2;
}

static void count_pre_votes(struct raft *r, struct raft_effects *fx)
{
    if (has_majority(r, &r->election.pre_votes)) {
        campaign(r, false, fx);
    }
}

static void count_votes(struct raft *r)
{
    if (has_majority(r, &r->election.votes)) {
        leader_begin(r);
    }
}

// Starts a pre-vote when the election deadline has passed (rule Q2). A member does not campaign
// while its log is full, because a new leader must append an entry, or while its term or vote is
// being written to disk (rule Q13).
void election_poll(struct raft *r, struct raft_effects *fx)
{
    if (r->now_ns < r->term.election_deadline_ns) {
        return;
    }
    bool is_writing_vote = r->durable.stored_seq < r->durable.term_vote_seq;
    if (is_writing_vote || !raft_log_has_capacity(&r->durable.log, 0, false)) {
        term_reset_election_timer(r);
        return;
    }
    term_become_pre_candidate(r);
    r->election.pre_votes = (struct tally){.round_ns = r->now_ns};
    request_votes(r, &r->election.pre_votes, fx);
    count_pre_votes(r, fx);
}

void election_campaign_now(struct raft *r, struct raft_effects *fx)
{
    if (r->term.state == STATE_FOLLOWER && r->term.catch_up == 0 &&
        configuration_has_voter(&r->configuration.members, r->config.id) &&
        raft_log_has_capacity(&r->durable.log, 0, false)) {
        campaign(r, true, fx);
    }
}

void election_on_stored(struct raft *r)
{
    if (r->term.is_campaign_open && r->durable.stored_seq >= r->election.votes.self_vote_seq) {
        r->election.votes.self_vote_seq = 0;
        count_votes(r);
    }
}

// Returns whether the response adds a vote to the tally.
static bool add_vote(const struct raft *r, struct tally *tally, const struct raft_message *m)
{
    bool is_valid = m->ok && m->round_ns == tally->round_ns &&
                    configuration_has_voter(&r->configuration.members, m->from);
    for (uint32_t i = 0; i < tally->count; i++) {
        is_valid = is_valid && tally->from[i] != m->from;
    }
    if (is_valid) {
        tally->from[tally->count++] = m->from;
    }
    return is_valid;
}

// Counts a vote or pre-vote from another member. A late vote still counts, as long as this member
// is in the term of that election (rule Q13).
void election_receive_response(struct raft *r, const struct raft_message *m,
                               struct raft_effects *fx)
{
    if (m->is_pre_vote) {
        if (r->term.state == STATE_PRE_CANDIDATE && add_vote(r, &r->election.pre_votes, m)) {
            count_pre_votes(r, fx);
        }
    } else if (r->term.is_campaign_open && m->term == r->term.number &&
               add_vote(r, &r->election.votes, m)) {
        count_votes(r);
    }
}

// --- Granting votes ------------------------------------------------------------------------------

// Returns whether the candidate's log is at least as recent as this member's. Raft requires that
// for a vote, because an older log may lack committed entries.
static bool is_up_to_date(const struct raft *r, const struct raft_message *m)
{
    return m->index_term > last_term(r) ||
           (m->index_term == last_term(r) && m->index >= r->durable.log.last);
}

// If the member that requests a vote has been removed from the cluster, tells it so. It may have
// missed the leader's removal notice (rule Q10).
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
    // A member that is recovering from data loss refuses to vote. The exception is a cluster of two
    // voters in which the candidate was the last leader (rule Q12).
    if (r->term.catch_up != 0 && !m->is_pair) {
        return false;
    }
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
    // Ignore vote requests if this member is the leader or has recently heard from one, unless the
    // leader is handing over (rule Q3).
    if (!m->by_transfer && term_is_sticky(r)) {
        notify_non_member(r, m, fx);
        return;
    }
    bool ok = grant_vote(r, m);
    struct raft_message *response = output_message(r, fx, RAFT_VOTE_RESPONSE, m->from);
    response->ok = ok;
    response->is_pre_vote = m->is_pre_vote;
    response->round_ns = m->round_ns;
}
