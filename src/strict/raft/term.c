// SPDX-License-Identifier: MIT
#include "term.h"

#include "base/util/hash.h"
#include "configuration.h"
#include "output.h"

#include <assert.h>

// Returns whether this member may start an election: it must be a voter with intact data. A member
// that is losing its vote still qualifies until that change is committed, because it may hold log
// entries that the others lack (rule Q7).
static bool may_campaign(const struct raft *r)
{
    bool is_demotion_pending = r->configuration.index > r->committed && r->configuration.was_voter;
    return (configuration_has_voter(&r->configuration.members, r->config.id) ||
            is_demotion_pending) &&
           !r->term.is_removed && r->term.catch_up == 0;
}

static void campaign_at(struct raft *r, int64_t at_ns)
{
    r->term.election_deadline_ns = may_campaign(r) ? at_ns : RAFT_NEVER;
}

// Schedules this member's next election at `from_ns` plus a random delay of up to `span_ns`. The
// delay never starts within one election timeout of the last message from a leader, even if a
// higher term has been seen since (rule Q3).
static void campaign_after(struct raft *r, int64_t from_ns, int64_t span_ns)
{
    int64_t sticky_ns = r->term.sticky_until_ns;
    campaign_at(r, (from_ns > sticky_ns ? from_ns : sticky_ns) + random_duration_ns(r, span_ns));
}

static uint32_t new_catch_up_id(const struct raft *r)
{
    return r->config.random_u32(r->config.random_context) | 1;
}

// Initializes the term and vote from the saved state. A restarted member refuses to vote for one
// election timeout, because a leader's lease may still depend on that (rule Q4). If the timeout was
// reconfigured, the longer of the old and new values is used. An increased timeout is written to
// disk before any message reports it (rule Q11).
void term_init(struct raft *r, const struct raft_saved *saved)
{
    int64_t election_ns = r->config.election_ns;
    r->term = (struct term){.number = saved->term, .vote = saved->vote, .state = STATE_FOLLOWER};
    r->term.catch_up = saved->is_catching_up ? new_catch_up_id(r) : 0;
    r->term.promise_ns = saved->promise_ns > election_ns ? saved->promise_ns : election_ns;
    r->term.promise_end_ns = r->now_ns + r->term.promise_ns;
    r->term.sticky_until_ns = saved->is_new ? r->now_ns : r->term.promise_end_ns;
    if (r->term.promise_ns != saved->promise_ns) {
        raft_log_record_term_vote(r);
    }
    campaign_after(r, r->now_ns, saved->is_new ? election_ns / 8 : election_ns);
}

// Stores a reduced election timeout on disk. After a restart with a shorter timeout, the longer
// value stays stored until no leader's lease can still depend on it (rule Q11).
static void shorten_promise(struct raft *r)
{
    if (r->term.promise_ns > r->config.election_ns && r->now_ns >= r->term.promise_end_ns) {
        r->term.promise_ns = r->config.election_ns;
        raft_log_record_lazily(r);
    }
}

void term_step_down(struct raft *r, enum raft_lease_end reason)
{
    if (r->term.state == STATE_LEADER) {
        r->term.end_reason = reason;
    }
    r->term.state = STATE_FOLLOWER;
    r->term.leader = 0;
    r->term.is_campaign_open = false;
    campaign_after(r, r->now_ns + r->config.election_ns / 2, r->config.election_ns);
}

void term_begin(struct raft *r, uint64_t number)
{
    assert(number > r->term.number);
    r->term.number = number;
    r->term.vote = 0;
    raft_log_record_term_vote(r);
    term_step_down(r, RAFT_END_TERM);
}

void term_vote(struct raft *r, uint64_t id)
{
    assert(r->term.vote == 0 && r->term.state != STATE_LEADER);
    r->term.vote = id;
    r->term.has_led_last = false;
    raft_log_record_term_vote(r);
    campaign_after(r, r->now_ns + r->config.election_ns / 2, r->config.election_ns);
}

void term_on_leader_contact(struct raft *r, uint64_t leader)
{
    assert(r->term.state != STATE_LEADER);
    int64_t until_ns = r->now_ns + r->config.election_ns;
    r->term.state = STATE_FOLLOWER;
    r->term.leader = leader;
    r->term.has_led_last = false;
    r->term.is_removed = false;
    r->term.is_campaign_open = false;
    if (until_ns > r->term.sticky_until_ns) {
        r->term.sticky_until_ns = until_ns;
    }
    shorten_promise(r);
    campaign_after(r, r->now_ns, r->config.election_ns);
}

// Sets the timeout of a pre-vote or an election. The timeout is much longer than a round trip, and
// is randomized so that a split vote does not repeat.
void term_reset_election_timer(struct raft *r)
{
    campaign_after(r, r->now_ns + r->config.election_ns / 4, r->config.election_ns / 2);
}

void term_become_pre_candidate(struct raft *r)
{
    r->term.state = STATE_PRE_CANDIDATE;
    r->term.leader = 0;
    term_reset_election_timer(r);
}

void term_become_candidate(struct raft *r)
{
    r->term.state = STATE_CANDIDATE;
    r->term.leader = 0;
    r->term.number++;
    r->term.vote = r->config.id;
    r->term.is_campaign_open = true;
    raft_log_record_term_vote(r);
    term_reset_election_timer(r);
}

void term_become_leader(struct raft *r)
{
    assert(r->term.is_campaign_open);
    r->term.is_campaign_open = false;
    shorten_promise(r);
    r->term.state = STATE_LEADER;
    r->term.leader = r->config.id;
    r->term.election_deadline_ns = RAFT_NEVER;
}

void term_on_configuration(struct raft *r)
{
    if (r->term.state != STATE_LEADER &&
        may_campaign(r) != (r->term.election_deadline_ns != RAFT_NEVER)) {
        campaign_after(r, r->now_ns + r->config.election_ns, r->config.election_ns);
    }
}

void term_on_stored(struct raft *r)
{
    int64_t earliest_ns = r->now_ns + r->config.election_ns / 4;
    if (r->term.vote != 0 && r->term.election_deadline_ns < earliest_ns) {
        term_reset_election_timer(r);
    }
}

void term_begin_catch_up(struct raft *r)
{
    r->term.catch_up = new_catch_up_id(r);
    raft_log_record_term_vote(r);
    term_on_configuration(r);
}

void term_end_catch_up(struct raft *r)
{
    r->term.catch_up = 0;
    raft_log_record_lazily(r);
    term_on_configuration(r);
}

void term_on_leader_commit(struct raft *r)
{
    r->term.has_led_last = true;
}

void term_on_removed(struct raft *r)
{
    r->term.is_campaign_open = false;
    r->term.is_removed = true;
    r->term.state = STATE_FOLLOWER;
    r->term.leader = 0;
    r->term.election_deadline_ns = RAFT_NEVER;
}

// Returns a hash of a voter's id and the term. When the leader dies, the voters start elections in
// the order of these hashes. The order changes with each term, so that a voter that cannot win is
// not always first.
static uint64_t rank_key(const struct raft *r, uint64_t id)
{
    uint64_t key = (id ^ r->term.number) * SPLITMIX_GAMMA;
    return key ^ key >> 31;
}

void term_on_leader_down(struct raft *r)
{
    uint64_t my_key = rank_key(r, r->config.id);
    int rank = 0;
    for (uint32_t i = 0; i < r->configuration.members.count; i++) {
        const struct raft_member *m = &r->configuration.members.list[i];
        rank += m->votes && m->id != r->term.leader && rank_key(r, m->id) < my_key;
    }
    int64_t at_ns = r->term.sticky_until_ns + r->config.election_ns * (1 + 3 * rank) / 20;
    if (at_ns < r->term.election_deadline_ns) {
        campaign_at(r, at_ns);
    }
}

int64_t term_leader_timeout_ns(const struct raft *r)
{
    // A member that may campaign forgets the leader when it does so.
    if (r->term.state != STATE_FOLLOWER || r->term.leader == 0 || may_campaign(r)) {
        return RAFT_NEVER;
    }
    return r->term.sticky_until_ns + r->config.election_ns;
}

void term_poll_leader(struct raft *r)
{
    if (r->now_ns >= term_leader_timeout_ns(r)) {
        r->term.leader = 0;
    }
}

bool term_is_sticky(const struct raft *r)
{
    return r->term.state == STATE_LEADER || r->now_ns < r->term.sticky_until_ns;
}
