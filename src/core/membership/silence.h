// SPDX-License-Identifier: MIT
// Asks a silent member before it leaves (rule H6). A question is the key `ask` of a lease message.
// Every node counts the questions that it receives, so one asker is enough for a group.
#ifndef CORE_MEMBERSHIP_SILENCE_H
#define CORE_MEMBERSHIP_SILENCE_H

#include "core/base/engine_state.h"

void silence_init(struct engine *e);

// Call after a connection or new parameters. Earlier silence and questions no longer count.
void silence_restart(struct engine *e);

// Whether the node has been asked since its last message.
bool silence_is_asked(const struct node *node);

// Call after the failure detector has handled the message.
void silence_received(struct engine *e, const struct message *m);

// Adds this node's question to an outgoing lease message, unless that has one already.
void silence_complete(struct engine *e, struct message *m);

// Chooses the next member to ask, or lets one expire. Call only from a timer, when nothing is left
// to read.
void silence_check(struct engine *e, struct effects *fx);

// Schedules the response to a roll call. Call in every step.
void silence_schedule_response(struct engine *e);

// When this node has to send a lease message: to ask, to respond to a roll call, or to save the
// others a question.
int64_t silence_send_ns(const struct engine *e);

int64_t silence_due_ns(const struct engine *e);

#endif
