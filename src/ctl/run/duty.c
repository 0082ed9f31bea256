// SPDX-License-Identifier: MIT
// Decides when to start, renew and stop the command.
#include "duty.h"

static struct deadline deadline_of(const struct role_control *duty, const struct role *role)
{
    struct deadline deadline = {.until_ns = role->until_ns,
                                .gap_ns = role_gap_ns(role),
                                .grace_ns = duty->grace_ns >= 0 ? duty->grace_ns : role->gap_ns};
    // The grace period precedes the planned end of a turn, if the turn is long enough.
    if (role->kind == ROLE_TURN && !role->is_strict) {
        bool fits = role->turn_ns == 0 || deadline.grace_ns < role->turn_ns - deadline.gap_ns / 4;
        int64_t notice_ns = fits ? deadline.grace_ns : role->turn_ns / 2;
        deadline.notice_ns = notice_ns - (role->ends_ns - role->until_ns);
    }
    return deadline;
}

struct order role_control_next(struct role_control *duty, const struct role *role, int64_t now_ns)
{
    struct order order = {.deadline = deadline_of(duty, role),
                          .is_lock = role->kind == ROLE_LOCK,
                          .slot = role->slot,
                          .view = role->view,
                          .fence = role->fence,
                          .epoch = role->epoch};
    bool may_run = role->is_held && !duty->is_leaving;
    // A command with an old epoch would be fenced off, so it is restarted with the new epoch.
    bool is_stale = duty->epoch != 0 && role->epoch != 0 && role->epoch != duty->epoch;
    if (!duty->is_running) {
        if (may_run && now_ns < deadline_term_ns(&order.deadline)) {
            order.kind = ORDER_START;
            duty->is_running = true;
            duty->epoch = role->epoch;
        }
    } else if (!duty->is_ending && (!may_run || is_stale)) {
        order.kind = ORDER_STOP;
        duty->is_ending = true;
    } else if (role->until_ns != duty->deadline.until_ns) {
        order.kind = ORDER_RENEW;
    }
    if (order.kind != ORDER_NONE) {
        duty->deadline = order.deadline;
    }
    return order;
}

void role_control_ended(struct role_control *duty)
{
    duty->is_running = duty->is_ending = false;
}
