// SPDX-License-Identifier: MIT
// Computes when to send SIGTERM and SIGKILL, so that the command is dead before this node's
// leadership or lock expires.
#include "deadline.h"
#include "base/util/time_units.h"

#include <stdbool.h>
#include <sys/param.h>

enum {
    // SIGKILL is sent up to this long before the deadline, because a busy machine fires timers late
    // and the kernel needs time to end many processes.
    KILL_EARLY_NS = 50 * NS_PER_MS,
    // SIGKILL is repeated because a process may have forked. The interval grows over time.
    REPEAT_MIN_NS = 2 * NS_PER_MS,
    REPEAT_MAX_NS = 250 * NS_PER_MS
};

static int64_t kill_margin_ns(const struct deadline *deadline)
{
    return MIN(KILL_EARLY_NS, deadline->gap_ns / 4);
}

int64_t deadline_term_ns(const struct deadline *deadline)
{
    int64_t margin_ns = kill_margin_ns(deadline);
    int64_t notice_ns = MAX(deadline->notice_ns, margin_ns / 2);
    return deadline->until_ns - MAX(deadline->gap_ns / 4, margin_ns + notice_ns);
}

int64_t deadline_kill_ns(const struct deadline *deadline)
{
    int64_t latest_ns = deadline->until_ns - kill_margin_ns(deadline);
    return deadline->term_sent_ns != 0 ? MIN(deadline->term_sent_ns + deadline->grace_ns, latest_ns)
                                       : latest_ns;
}

enum deadline_action deadline_next_action(const struct deadline *deadline, int64_t now_ns,
                                          int64_t *next_ns)
{
    int64_t kill_ns = deadline_kill_ns(deadline), term_ns = deadline_term_ns(deadline);
    if (now_ns >= kill_ns) {
        int64_t interval_ns = MAX((now_ns - kill_ns) / 4, REPEAT_MIN_NS);
        *next_ns = now_ns + MIN(interval_ns, REPEAT_MAX_NS);
        return DEADLINE_KILL;
    }
    if (deadline->term_sent_ns == 0 && now_ns >= term_ns) {
        *next_ns = MIN(now_ns + deadline->grace_ns, kill_ns);
        return DEADLINE_TERM;
    }
    *next_ns = deadline->term_sent_ns != 0 ? kill_ns : term_ns;
    return DEADLINE_WAIT;
}
