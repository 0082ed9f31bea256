// SPDX-License-Identifier: MIT
// Decides the epoch of this node's next claim or term: above every epoch that it knows, and above
// the wall clock in microseconds (rule L8).
#include "epoch.h"

#include "core/base/predicates.h"

// A random number below EPOCH_SPREAD is added to each new epoch. If nodes in two partitions claim
// the steady role in the same microsecond, their epochs are equal only with probability
// 1/EPOCH_SPREAD.
enum { EPOCH_SPREAD = 1024 };

void epoch_set_clock(struct engine *e, int64_t offset_us)
{
    e->epoch.clock_offset_us = offset_us;
}

void epoch_raise(struct engine *e, int64_t epoch)
{
    e->epoch.highest = later(e->epoch.highest, epoch);
}

// Records the epoch (fencing token) in a claim, heartbeat or other lease message. Only heartbeats
// raise `highest`. The leader takes a new epoch whenever `highest` exceeds its own, and a failed
// claim by another node should not force that.
void epoch_seen(struct engine *e, const struct message *m)
{
    e->epoch.claimed = later(e->epoch.claimed, m->epoch);
    if (m->type == MESSAGE_BEAT) {
        e->epoch.of_heartbeats = later(e->epoch.of_heartbeats, m->epoch);
        epoch_raise(e, m->epoch);
    }
}

int64_t epoch_next(const struct engine *e)
{
    int64_t wall_us = e->now_ns / 1000 + e->epoch.clock_offset_us;
    int64_t floor = later(wall_us, later(e->epoch.highest, e->epoch.claimed));
    return earlier(floor + 1 + random_up_to_ns(e, EPOCH_SPREAD), EPOCH_MAX);
}
