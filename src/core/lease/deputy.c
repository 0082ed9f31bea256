// SPDX-License-Identifier: MIT
// Decides whether the leader's deputy is alive (rule L11). The deputy is the candidate that each
// heartbeat names to take over first. A dead one would delay every hand-over, and make the leader
// lose its role at the first late heartbeat, which the deputy must confirm (renewal.c).
//
// A leader on whose role some work depends therefore asks its deputy for a confirmation once per
// lease. A deputy that has not responded 2.125 gaps after the first request is "silent". The leader
// then names another, until a message from the silent one arrives.
#include "deputy.h"

#include "core/base/effects.h"
#include "core/base/lease_query.h"

void deputy_reset(struct engine *e)
{
    e->deputy = (struct deputy){.who = NODE_ABSENT, .asked_ns = NEVER, .confirmed_ns = LONG_AGO_NS};
}

bool deputy_check_is_due(const struct engine *e, node_id id)
{
    // An application retains the lease if its work depends on the role (rule L7).
    if (!e->lease.retains || id == NODE_ABSENT) {
        return false;
    }
    // The longest lease, which is chosen to save traffic, gets no checks.
    int64_t length_ns = lease_length_ns(e);
    if (length_ns >= params_lease_ns(&e->params, 0)) {
        return false;
    }
    return !deputy_has_confirmed(e, id, length_ns);
}

void deputy_named(struct engine *e, node_id id, bool requests_confirmation)
{
    if (id != e->deputy.who) {
        deputy_reset(e);
        e->deputy.who = id;
    }
    if (!requests_confirmation || id == NODE_ABSENT) {
        return;
    }
    // The timeout counts from the first request that has no response.
    if (e->deputy.asked_ns == NEVER) {
        e->deputy.asked_ns = e->now_ns;
    }
}

void deputy_confirmed(struct engine *e, node_id sender, int64_t delay_ns)
{
    if (sender == e->deputy.who) {
        e->deputy.asked_ns = NEVER;
        e->deputy.confirmed_ns = e->now_ns;
        // A short delay, such as the pause after a late timer (rule J4), still lets the deputy lead
        // before any other claimant could. It may then be named as successor.
        e->deputy.is_ready = delay_ns <= e->params.gap_ns / 2;
    }
}

bool deputy_has_confirmed(const struct engine *e, node_id id, int64_t span_ns)
{
    return id == e->deputy.who && e->now_ns - e->deputy.confirmed_ns < span_ns;
}

int64_t deputy_timeout_ns(const struct engine *e)
{
    return 2 * e->params.gap_ns + e->params.gap_ns / 8;
}

void deputy_expire(struct engine *e, struct effects *fx)
{
    struct deputy *deputy = &e->deputy;
    if (deputy->asked_ns != NEVER && e->now_ns - deputy->asked_ns >= deputy_timeout_ns(e)) {
        emit_note(fx, NOTE_SILENT_DEPUTY, nodes_name(&e->nodes, deputy->who));
        nodes_get(&e->nodes, deputy->who)->unconfirmed_ns = e->now_ns;
        deputy_reset(e);
    }
}

bool deputy_is_silent(const struct engine *e, node_id id)
{
    const struct node *node = nodes_get(&e->nodes, id);
    return node->unconfirmed_ns != 0 && node->last_message_ns < node->unconfirmed_ns;
}
