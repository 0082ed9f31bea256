// SPDX-License-Identifier: MIT
#include "notify.h"

#include "configuration.h"
#include "leader.h"
#include "output.h"

static void report_lease_end(struct raft *r, enum raft_lease_end reason, struct raft_effects *fx)
{
    r->reported.until_ns = 0;
    output_effect(fx, RAFT_LEASE_ENDED)->why = reason;
}

void notify_lease_expiry(struct raft *r, struct raft_effects *fx)
{
    if (r->reported.until_ns != 0 && r->now_ns >= r->reported.until_ns) {
        report_lease_end(r, RAFT_END_LEASE, fx);
    }
}

static void report_lease(struct raft *r, enum raft_effect_type type, struct raft_effects *fx)
{
    r->reported.until_ns = leader_lease_ns(r);
    output_effect(fx, type)->until_ns = r->reported.until_ns;
}

// To limit the rate of events, an extension is reported only once it amounts to 0.3 election
// timeouts, or the reported lease ends within that time. That lease would otherwise end and begin
// again, which restarts the work.
static bool is_renewal_due(const struct raft *r)
{
    int64_t step_ns = r->leader.shortest_ns * 3 / 10,
            gain_ns = leader_lease_ns(r) - r->reported.until_ns;
    return gain_ns >= step_ns || (gain_ns > 0 && r->reported.until_ns - r->now_ns <= step_ns);
}

// Tells the application when the leader's lease starts, is extended or ends.
static void notify_lease(struct raft *r, struct raft_effects *fx)
{
    bool may_act = leader_has_committed_in_term(r) && !r->transfer.is_timeout_now_sent &&
                   leader_lease_ns(r) > r->now_ns;
    if (!may_act && r->reported.until_ns != 0) {
        report_lease_end(r, r->term.state != STATE_LEADER ? r->term.end_reason : RAFT_END_TRANSFER,
                         fx);
    } else if (may_act && r->reported.until_ns == 0) {
        report_lease(r, RAFT_LEASE_ACQUIRED, fx);
    } else if (may_act && is_renewal_due(r)) {
        report_lease(r, RAFT_LEASE_RENEWED, fx);
    }
}

static void notify_members(struct raft *r, struct raft_effects *fx)
{
    if (r->committed >= r->configuration.index && r->reported.members != r->configuration.index) {
        r->reported.members = r->configuration.index;
        output_effect(fx, RAFT_MEMBERS_CHANGED);
    }
    bool is_removed = r->term.is_removed;
    if (is_removed && !r->reported.is_removed) {
        output_effect(fx, RAFT_REMOVED);
    }
    r->reported.is_removed = is_removed;
}

void notify_changes(struct raft *r, struct raft_effects *fx)
{
    notify_lease(r, fx);
    if (r->reported.leader != r->term.leader) {
        r->reported.leader = r->term.leader;
        output_effect(fx, RAFT_LEADER)->id = r->term.leader;
    }
    notify_members(r, fx);
}
