// SPDX-License-Identifier: MIT
// Decides whether this process has been stalled, and for how long it then pauses (rule J4). The
// only sign of a stall is a timer that is late. Messages may have queued up meanwhile, so during
// the pause the node reads them, and neither sends a beacon nor begins a role.
//
// With a gap of 1.5 s and a cycle of 10 s, for a timer that was due at 10 s:
//
//   runs at 10.05 s   That is within the slack, gap/20 + cycle/1000, so nothing happens.
//   runs at 10.5 s    The node pauses for a tenth of a gap, until 10.65 s.
//   runs at 12 s      That is more than half a gap late. The node drops what it had planned, and
//                     pauses for a gap, until 13.5 s.
//
// A stall sets two times. Until `quiet_until_ns` the node sends little but lease messages, which
// other rules can demand too. Until `backlog_until_ns`, what it reads may be outdated.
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

    // After a stall of more than two periods, the node introduces itself again (rule M1).
    if (e->now_ns - e->suspend.armed_ns > 2 * beacon_period_ns(e)) {
        vers_introduce_again(e);
    }
    join_after_suspend(e);
}

void suspend_detect(struct engine *e, struct effects *fx)
{
    struct suspend_state *suspend = &e->suspend;
    if (suspend->armed_ns == NEVER) {
        return;
    }
    int64_t late_ns = e->now_ns - suspend->armed_ns;
    if (late_ns > e->params.gap_ns / 2) {
        handle_late_timer(e, fx);
        return;
    }

    // Even after a small delay, unread messages may be queued. The timer that ends a pause starts
    // no further one, or a busy host would pause for ever.
    if (late_ns > params_slack_ns(&e->params) && suspend->armed_ns != suspend->quiet_until_ns) {
        suspend->quiet_until_ns =
            later(suspend->quiet_until_ns, e->now_ns + params_short_pause_ns(&e->params));
        suspend->backlog_until_ns = later(suspend->backlog_until_ns, suspend->quiet_until_ns);
    }
}
