// SPDX-License-Identifier: MIT
// Sending `hist` messages. A `hist` carries the whole ring and the head's value, for nodes that
// have missed the head's beacon (rules J1, F2, F3).
#ifndef CORE_ELECTION_HIST_SEND_H
#define CORE_ELECTION_HIST_SEND_H

#include "core/base/engine_state.h"

void hist_send_init(struct engine *e);

// Schedules the response to `init`, with which a newcomer joins (rule J1). `position` is this
// node's on the ring.
void hist_send_schedule_for_newcomer(struct engine *e, int position);

// Schedules a `hist` for the other side of a partition that has healed (rule F3). `ring` and
// `value` are this side's ring and its head's value, from before the merge. Both are copied.
void hist_send_schedule_after_merge(struct engine *e, const struct ring *ring,
                                    const struct stored_value *value);

// Sends the ring at once, unless a `hist` about its head is recent, or this node is in the short
// pause that follows a stall of its process (rule J4).
void hist_send_now(struct engine *e, struct effects *fx);

// Sends the scheduled `hist` if it is due.
void hist_send_due(struct engine *e, struct effects *fx);

// Records another node's `hist`, which may make the scheduled one unnecessary.
void hist_send_note_received(struct engine *e, const struct message *message);

void hist_send_cancel(struct engine *e);

#endif
