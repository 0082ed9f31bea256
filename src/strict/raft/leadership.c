// SPDX-License-Identifier: MIT
#include "leadership.h"

int64_t leadership_until_ns(const struct leadership *role, const struct raft *raft)
{
    return !role->is_held || role->is_disabled ? 0 : raft_lease_until_ns(raft);
}

static void report_stopping(struct leadership *role, int64_t until_ns,
                            struct leadership_effects *fx)
{
    role->is_stopping = until_ns != 0;
    role->is_released &= role->is_stopping;
    fx->reports_stopping = true;
    fx->stopping_ns = until_ns;
}

static void end_stopping(struct leadership *role, struct leadership_effects *fx)
{
    if (role->is_stopping) {
        report_stopping(role, 0, fx);
    }
}

// Raft may also elect a member that the application has disabled, which then gets no role. Nor does
// a role begin while a transfer waits for the successor's log, because its work would overlap with
// the successor's (rule Q25).
static void extend(struct leadership *role, const struct raft *raft, int64_t until_ns,
                   struct leadership_effects *fx)
{
    if (role->is_stopping) {
        report_stopping(role, until_ns, fx);
    } else if (!role->is_disabled && raft_lease_until_ns(raft) != 0 &&
               (role->is_held || !raft_is_transferring(raft))) {
        fx->begins = !role->is_held;
        fx->held_ns = until_ns;
        role->is_held = true;
    }
}

// Returns the voter `id` if it acknowledges heartbeats, and otherwise 0.
static uint64_t live_successor(const struct leadership *role, const struct raft *raft, uint64_t id,
                               int64_t now_ns)
{
    return raft_successor(raft, id, now_ns - role->election_ns);
}

static void request_hand_over(struct leadership *role, const struct raft *raft,
                              const struct leadership_input *input, struct leadership_effects *fx)
{
    if (!input->retains_lease) {
        fx->transfers = true;
        fx->successor = input->id;
    } else if (live_successor(role, raft, input->id, input->now_ns) == 0) {
        fx->is_refused = true;
    } else {
        role->is_handing_over = true;
        role->asked_ns = input->now_ns;
        role->successor = input->id;
    }
}

// Returns whether the requested successor has acknowledged a heartbeat since the request. Cancels
// the hand-over if it has not done so within an election timeout (rule Q25).
static bool await_confirmation(struct leadership *role, const struct raft *raft, int64_t now_ns,
                               struct leadership_effects *fx)
{
    if (raft_successor(raft, role->successor, role->asked_ns) != 0) {
        return true;
    }
    if (now_ns - role->asked_ns >= role->election_ns) {
        role->is_handing_over = false;
        fx->is_cancelled = true;
    }
    return false;
}

// Returns the voter that follows this leader in the cyclic order of ids, or 0. With
// `must_be_ready`, skips those that do not respond or store no entries.
static uint64_t next_voter(const struct leadership *role, const struct raft *raft,
                           bool must_be_ready)
{
    bool is_committed;
    const struct raft_members *members = raft_members(raft, &is_committed);
    uint64_t self = raft_leader(raft), next = 0;
    for (uint32_t i = 0; i < members->count; i++) {
        uint64_t id = members->list[i].id, match = 0;
        int64_t heard_ns = 0;
        bool is_voter = members->list[i].votes && raft_progress(raft, id, &match, &heard_ns);
        bool is_ready =
            match >= role->idle_index && live_successor(role, raft, id, role->idle_ns) != 0;
        if (is_voter && (is_ready || !must_be_ready) && (next == 0 || id - self < next - self)) {
            next = id;
        }
    }
    return next;
}

// Passes on a leadership that this disabled member cannot use. It does not know which voters are
// enabled, so the leadership visits each in turn, at a limited rate in case none is (rule Q26).
static void pass_on(struct leadership *role, const struct raft *raft, int64_t now_ns,
                    struct leadership_effects *fx)
{
    if (role->is_kept || raft_is_transferring(raft) || now_ns < role->next_pass_ns) {
        return;
    }
    if (role->idle_ns == 0) {
        role->idle_ns = now_ns;
        role->idle_index = raft_committed(raft);
    }
    uint64_t successor = next_voter(role, raft, true);
    if (successor == next_voter(role, raft, false) ||
        now_ns - role->idle_ns >= role->election_ns / 4) {
        fx->transfers = true;
        fx->successor = successor;
        role->idle_ns = 0;
        role->next_pass_ns = now_ns + role->election_ns;
    }
}

// Transfers the leadership if the application has asked for that or has disabled this node. If the
// application retains the lease, the transfer waits until its work has stopped (rule L7).
static void hand_over_if_due(struct leadership *role, const struct raft *raft,
                             const struct leadership_input *input, struct leadership_effects *fx)
{
    int64_t now_ns = input->now_ns, end_ns = raft_lease_until_ns(raft);
    if (end_ns != 0 && role->is_disabled && !role->is_held && !role->is_stopping) {
        pass_on(role, raft, now_ns, fx);
        return;
    }
    role->idle_ns = 0;
    if (end_ns == 0 || !(role->is_disabled || role->is_stopping ||
                         (role->is_handing_over && await_confirmation(role, raft, now_ns, fx)))) {
        return;
    }
    fx->ends = role->is_held;
    role->is_held = false;
    if (fx->ends && input->retains_lease) {
        report_stopping(role, end_ns, fx);
    }
    if (role->is_stopping && !role->is_released) {
        return;
    }
    fx->transfers = true;
    fx->successor = role->is_handing_over ? live_successor(role, raft, role->successor, now_ns) : 0;
    role->is_handing_over = false;
}

// Tells Raft whether work of the application relies on the lease (rule Q25).
static void update_retention(struct leadership *role, bool retains_lease,
                             struct leadership_effects *fx)
{
    fx->is_retained = retains_lease && (role->is_held || role->is_stopping);
    fx->changes_retention = fx->is_retained != role->is_retained;
    role->is_retained = fx->is_retained;
}

void leadership_step(struct leadership *role, const struct raft *raft,
                     const struct leadership_input *input, struct leadership_effects *effects)
{
    *effects = (struct leadership_effects){0};
    switch (input->type) {
    case LEADERSHIP_POLL:
        update_retention(role, input->retains_lease, effects);
        // Raft's step for the retention may end the lease, so the hand-over waits for the next
        // poll.
        if (!effects->changes_retention) {
            hand_over_if_due(role, raft, input, effects);
        }
        return;
    case LEADERSHIP_LEASE:
        extend(role, raft, input->until_ns, effects);
        return;
    case LEADERSHIP_END:
        effects->ends = role->is_held;
        role->is_held = role->is_handing_over = false;
        end_stopping(role, effects);
        return;
    case LEADERSHIP_TRANSFERRED:
        end_stopping(role, effects);
        return;
    case LEADERSHIP_HAND_OVER:
        request_hand_over(role, raft, input, effects);
        return;
    case LEADERSHIP_ENABLE:
    case LEADERSHIP_DISABLE:
        role->is_disabled = input->type == LEADERSHIP_DISABLE;
        return;
    case LEADERSHIP_RELEASE:
        role->is_released = role->is_stopping;
        return;
    }
}
