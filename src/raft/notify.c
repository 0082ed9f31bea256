// SPDX-License-Identifier: MIT
#include "notify.h"

#include "leader.h"
#include "output.h"
#include "voters.h"

static void untag(struct raft *r, enum raft_lease_end why, struct raft_effects *fx)
{
    r->told.until_ns = 0;
    emit(fx, RAFT_UNTAG)->why = why;
}

void outcome_expire(struct raft *r, struct raft_effects *fx)
{
    if (r->told.until_ns != 0 && r->now_ns >= r->told.until_ns) {
        untag(r, RAFT_END_LEASE, fx);
    }
}

static void tag(struct raft *r, enum raft_effect_type type, struct raft_effects *fx)
{
    r->told.until_ns = lead_lease_ns(r);
    emit(fx, type)->until_ns = r->told.until_ns;
}

// A renewal is reported only when the lease has grown by 0.3 T, so about three times per T.
static void tell_tag(struct raft *r, struct raft_effects *fx)
{
    bool may_act = lead_is_sure(r) && !r->transfer.is_asked && lead_lease_ns(r) > r->now_ns;
    if (!may_act && r->told.until_ns != 0) {
        untag(r, r->term.office != LEADS ? r->term.why : RAFT_END_TRANSFER, fx);
    } else if (may_act && r->told.until_ns == 0) {
        tag(r, RAFT_TAG, fx);
    } else if (may_act && lead_lease_ns(r) - r->told.until_ns >= r->config.election_ns * 3 / 10) {
        tag(r, RAFT_RENEW, fx);
    }
}

static void tell_members(struct raft *r, struct raft_effects *fx)
{
    if (r->committed >= r->roll.index && r->told.members != r->roll.index) {
        r->told.members = r->roll.index;
        emit(fx, RAFT_CHANGED);
    }
    bool is_removed = r->term.is_removed;
    if (is_removed && !r->told.is_removed) {
        emit(fx, RAFT_REMOVED);
    }
    r->told.is_removed = is_removed;
}

void outcome_tell(struct raft *r, struct raft_effects *fx)
{
    tell_tag(r, fx);
    if (r->told.leader != r->term.leader) {
        r->told.leader = r->term.leader;
        emit(fx, RAFT_LEADER)->id = r->term.leader;
    }
    tell_members(r, fx);
}
