// SPDX-License-Identifier: MIT
// An object's FIFO wait queue of blocked calls.
#ifndef OBJECTS_BASE_WAITERS_H
#define OBJECTS_BASE_WAITERS_H

#include "objects_state.h"

// Adds a blocked call to the object's wait queue. Returns false if the session is at its limit:
// OBJECTS_WAITING_MAX calls that are blocked or whose final response is unacknowledged.
bool waiters_add(struct objects *objects, struct object *object, struct session *session,
                 const struct waiter *waiter);
// Removes the oldest blocked call from the wait queue and stores it in *first. The caller must
// answer that call. Returns false if the queue is empty.
bool waiters_dequeue(struct object *object, struct waiter *first);
// Cancels a blocked call, whose final response is OBJECTS_NONE. Returns OBJECTS_DONE, or
// OBJECTS_NONE if the call is not in the queue.
int waiters_withdraw(struct objects *objects, struct object *object, uint64_t session,
                     uint64_t number);
// Cancels the session's blocked calls up to number `last`, as waiters_withdraw() does.
void waiters_cancel_session(struct objects *objects, struct object *object, uint64_t session,
                            uint64_t last);
// Removes the calls of a closing session without answering them. Returns whether there were any.
bool waiters_forget(struct object *object, uint64_t session);
void waiters_free(struct objects *objects, struct object *object);

#define RECORD_WAITER 'W'
bool waiters_write(const struct object *object, uint32_t position, struct buffer *record);
bool waiters_load(struct objects *objects, struct object *object, struct span record);

#endif
