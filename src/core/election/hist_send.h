// SPDX-License-Identifier: MIT
// Sends `hist` messages, which list the recent leaders. One is sent when a node joins (rule J1),
// when a network partition heals (rule F3), and when this node wins a leadership conflict
// (rule F2). The whole group sends at most one per leader in twice the maximum latency; replies to
// joining nodes may be one latency apart.
#ifndef CORE_ELECTION_HIST_SEND_H
#define CORE_ELECTION_HIST_SEND_H

#include "core/base/engine_state.h"

void hist_send_init(struct engine *e);

// Schedules a message that tells a joining node the list of recent leaders (rule J1). `position`,
// this node's place in that list, sets the delay.
void hist_send_schedule_for_newcomer(struct engine *e, int position);

void hist_send_schedule_after_merge(struct engine *e, const struct ring *ring,
                                    const struct stored_value *value);
void hist_send_now(struct engine *e, struct effects *fx);

// Notes that another node has broadcast the list of recent leaders, which may make this node's
// scheduled broadcast of it unnecessary.
void hist_send_note_received(struct engine *e, const struct message *m);

void hist_send_cancel(struct engine *e);

// Broadcasts the list of recent leaders if that is scheduled and due.
void hist_send_due(struct engine *e, struct effects *fx);

#endif
