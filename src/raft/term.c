// SPDX-License-Identifier: MIT
#include "term.h"

#include "keep.h"
#include "output.h"
#include "voters.h"

#include <assert.h>

// Q7: a demoted or removed voter may campaign until the change is committed, because the other
// members may lack entries that only this member has.
static bool has_vote(const struct raft *r)
{
    bool may_lose_it = r->roll.index > r->committed && r->roll.had_vote;
    return (voters_has(&r->roll.members, r->config.id) || may_lose_it) && !r->term.is_removed;
}

static void stand_at(struct raft *r, int64_t at_ns)
{
    r->term.stand_ns = has_vote(r) ? at_ns : RAFT_NEVER;
}

// Sets the election deadline to a random time within `span_ns` after `from_ns`. Q3: a member never
// campaigns during leader stickiness, even after learning of a higher term.
static void stand_after(struct raft *r, int64_t from_ns, int64_t span_ns)
{
    int64_t free_ns = r->term.loyal_until_ns;
    stand_at(r, (from_ns > free_ns ? from_ns : free_ns) + drawn_ns(r, span_ns));
}

// Q4: a restart counts as contact with a leader, since the previous process may have just had such
// contact.
void term_init(struct raft *r, const struct raft_saved *saved)
{
    int64_t election_ns = r->config.election_ns;
    r->term = (struct term){.number = saved->term, .vote = saved->vote, .office = FOLLOWS};
    r->term.loyal_until_ns = saved->is_new ? r->now_ns : r->now_ns + election_ns;
    stand_after(r, r->now_ns, saved->is_new ? election_ns / 8 : election_ns);
}

static void follow(struct raft *r, enum raft_lease_end why)
{
    if (r->term.office == LEADS) {
        r->term.why = why;
    }
    r->term.office = FOLLOWS;
    r->term.leader = 0;
    stand_after(r, r->now_ns + r->config.election_ns / 2, r->config.election_ns);
}

void term_begin(struct raft *r, uint64_t number)
{
    assert(number > r->term.number);
    r->term.number = number;
    r->term.vote = 0;
    keep_promise(r);
    follow(r, RAFT_END_TERM);
}

void term_step_down(struct raft *r, enum raft_lease_end why)
{
    follow(r, why);
}

void term_vote(struct raft *r, uint64_t id)
{
    assert(r->term.vote == 0 && r->term.office != LEADS);
    r->term.vote = id;
    keep_promise(r);
    stand_after(r, r->now_ns + r->config.election_ns / 2, r->config.election_ns);
}

void term_heard(struct raft *r, uint64_t leader)
{
    assert(r->term.office != LEADS);
    r->term.office = FOLLOWS;
    r->term.leader = leader;
    r->term.is_removed = false;
    r->term.loyal_until_ns = r->now_ns + r->config.election_ns;
    stand_after(r, r->now_ns, r->config.election_ns);
}

// Sets the timeout of a pre-vote or an election. The timeout is much longer than a round trip, and
// is randomized so that a split vote does not repeat.
void term_wait(struct raft *r)
{
    stand_after(r, r->now_ns + r->config.election_ns / 4, r->config.election_ns / 2);
}

void term_ask(struct raft *r)
{
    r->term.office = ASKS;
    r->term.leader = 0;
    term_wait(r);
}

void term_stand(struct raft *r)
{
    r->term.office = STANDS;
    r->term.leader = 0;
    r->term.number++;
    r->term.vote = r->config.id;
    keep_promise(r);
    term_wait(r);
}

void term_lead(struct raft *r)
{
    assert(r->term.office == STANDS);
    r->term.office = LEADS;
    r->term.leader = r->config.id;
    r->term.stand_ns = RAFT_NEVER;
}

void term_fit_roll(struct raft *r)
{
    if (r->term.office != LEADS && has_vote(r) != (r->term.stand_ns != RAFT_NEVER)) {
        stand_after(r, r->now_ns + r->config.election_ns, r->config.election_ns);
    }
}

void term_removed(struct raft *r)
{
    r->term.is_removed = true;
    r->term.office = FOLLOWS;
    r->term.leader = 0;
    r->term.stand_ns = RAFT_NEVER;
}

// Orders the voters differently in each term, so that an unsuitable candidate is not always first.
// The constant is from SplitMix (Steele et al. 2014).
static uint64_t rank_key(const struct raft *r, uint64_t id)
{
    uint64_t key = (id ^ r->term.number) * UINT64_C(0x9e3779b97f4a7c15);
    return key ^ key >> 31;
}

void term_leader_gone(struct raft *r)
{
    uint64_t mine = rank_key(r, r->config.id);
    int before = 0;
    for (uint32_t i = 0; i < r->roll.members.count; i++) {
        const struct raft_member *m = &r->roll.members.list[i];
        before += m->votes && m->id != r->term.leader && rank_key(r, m->id) < mine;
    }
    int64_t at_ns = r->term.loyal_until_ns + r->config.election_ns * (1 + 3 * before) / 20;
    if (at_ns < r->term.stand_ns) {
        stand_at(r, at_ns);
    }
}

bool term_is_loyal(const struct raft *r)
{
    return r->term.office == LEADS || r->now_ns < r->term.loyal_until_ns;
}
