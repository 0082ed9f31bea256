// SPDX-License-Identifier: MIT
// The epoch (rule L8): a fencing token that grows with each new steady leader.
#ifndef CORE_LEASE_EPOCH_H
#define CORE_LEASE_EPOCH_H

#include "core/base/engine_state.h"

// Sets the wall clock, as an offset from the engine's clock.
void epoch_set_clock(struct engine *e, int64_t offset_us);

// Records an epoch that some leader has used, as reported in a member list, in a `vers` or by the
// application.
void epoch_raise(struct engine *e, int64_t epoch);

// Notes the epoch of a lease message that this node sent or received.
void epoch_seen(struct engine *e, const struct message *m);

// Returns an epoch above all known ones and above the wall clock, up to EPOCH_MAX.
int64_t epoch_next(const struct engine *e);

#endif
