// SPDX-License-Identifier: MIT
#include "suspend.h"

#include "beacon_recv.h"
#include "core/base/effects.h"
#include "core/base/predicates.h"
#include "core/base/vers.h"
#include "core/election/hist_send.h"
#include "core/election/own_turn.h"
#include "join.h"

void suspend_init(struct engine *e)
{
    e->suspend.armed_ns = NEVER;
    e->suspend.quiet_until_ns = e->suspend.backlog_until_ns = LONG_AGO_NS;
}

void suspend_arm(struct engine *e, int64_t at_ns)
{
    e->suspend.armed_ns = at_ns;
}

void suspend_defer_sends(struct engine *e, int64_t until_ns)
{
    e->suspend.quiet_until_ns = until_ns;
}

bool suspend_may_send(const struct engine *e)
{
    return e->now_ns >= e->suspend.quiet_until_ns;
}

// Handles a timer that fired so late that the process must have been suspended (rule J4). Sending
// pauses for one gap, because other nodes may have taken turns meanwhile, and their beacons may
// still be queued.
static void handle_late_timer(struct engine *e, struct effects *fx)
{
    emit_note(fx, NOTE_SUSPENDED, NAME_NONE);
    own_turn_forget_pending(e, fx);
    hist_send_cancel(e);
    vers_cancel_params(e);
    beacon_recv_cancel_timer(e);
    e->suspend.quiet_until_ns = e->suspend.backlog_until_ns = e->now_ns + e->params.gap_ns;
    if (e->now_ns - e->suspend.armed_ns > 2 * beacon_period_ns(e)) {
        vers_introduce_again(e);
    }
    join_after_suspend(e);
}

// Detects a late timer (rule J4). Even after a small delay, unread messages may be queued, so this
// node neither sends nor takes a role for a tenth of a gap.
void suspend_detect(struct engine *e, struct effects *fx)
{
    int64_t late_ns = e->suspend.armed_ns != NEVER ? e->now_ns - e->suspend.armed_ns : 0;
    if (late_ns > e->params.gap_ns / 2) {
        handle_late_timer(e, fx);
    } else if (late_ns > params_slack_ns(&e->params) &&
               e->suspend.armed_ns != e->suspend.quiet_until_ns) {
        e->suspend.quiet_until_ns =
            later(e->suspend.quiet_until_ns, e->now_ns + e->params.gap_ns / 10);
        e->suspend.backlog_until_ns = later(e->suspend.backlog_until_ns, e->suspend.quiet_until_ns);
    }
}
