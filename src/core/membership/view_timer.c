// SPDX-License-Identifier: MIT
// Decides when this node sends a member list: as the turn holder, or in response to a list that is
// outdated (rule S1).
#include "view_timer.h"

#include "core/base/predicates.h"

void view_timer_init(struct engine *e)
{
    e->view_timer.due_ns = e->view_timer.response_ns = NEVER;
    e->view_timer.sent_ns = LONG_AGO_NS;
}

void view_timer_publish_soon(struct engine *e)
{
    if (!e->config.has_roster || !holds_turn(e)) {
        return;
    }
    int64_t at_ns = later(e->view_timer.sent_ns + e->params.gap_ns, e->now_ns);
    // Wait for a newcomer's `init`, which would otherwise bring the same list again (rule S9).
    if (e->config.is_minimal) {
        at_ns = earlier(e->view_timer.due_ns, later(at_ns, e->now_ns + e->params.gap_ns));
    }
    e->view_timer.due_ns = at_ns;
}

void view_timer_publish_at(struct engine *e, int64_t at_ns)
{
    e->view_timer.due_ns = at_ns;
}

void view_timer_tagged(struct engine *e)
{
    e->view_timer.due_ns = e->config.has_roster ? e->now_ns : NEVER;
}

void view_timer_untagged(struct engine *e)
{
    e->view_timer.due_ns = NEVER;
}

// The turn holder does not respond, because it publishes the list anyway. Nodes that are not on the
// ring add a random delay, because there may be many of them (rule M5).
void view_timer_schedule_response(struct engine *e)
{
    int position = ring_find(&e->turn.ring, SELF);
    int64_t wait_ns =
        position < 0 ? e->params.gap_ns + random_delay_ns(e) : stagger_ns(e, position);
    int64_t at_ns = e->now_ns + wait_ns;
    int64_t again_ns = e->view_timer.sent_ns + 2 * e->params.gap_ns;
    if (e->self.enabled && !holds_turn(e) && e->view_timer.response_ns == NEVER) {
        e->view_timer.response_ns = later(at_ns, again_ns);
    }
}

void view_timer_cancel_response(struct engine *e)
{
    e->view_timer.response_ns = NEVER;
}

void view_timer_sent(struct engine *e)
{
    e->view_timer.sent_ns = e->now_ns;
    e->view_timer.response_ns = NEVER;
}
