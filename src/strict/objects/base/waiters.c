// SPDX-License-Identifier: MIT
#include "waiters.h"

#include "session.h"

#include <string.h>

bool waiters_add(struct objects *objects, struct object *object, struct session *session,
                 const struct waiter *waiter)
{
    if (session->waiting + session->late_count >= OBJECTS_WAITING_MAX) {
        return false;
    }
    object->waiters =
        allocator_reserve(&objects->allocator, object->waiters, &object->waiters_capacity,
                          object->waiting + 1, sizeof *waiter);
    object->waiters[object->waiting++] = *waiter;
    session_wait(objects, session);
    return true;
}

static void remove_waiter(struct object *object, uint32_t position)
{
    struct waiter *waiter = &object->waiters[position];
    memmove(waiter, waiter + 1, (--object->waiting - position) * sizeof *waiter);
}

bool waiters_dequeue(struct object *object, struct waiter *first)
{
    if (object->waiting == 0) {
        return false;
    }
    *first = object->waiters[0];
    remove_waiter(object, 0);
    return true;
}

int waiters_withdraw(struct objects *objects, struct object *object, uint64_t session,
                     uint64_t number)
{
    for (uint32_t i = 0; i < object->waiting; i++) {
        if (object->waiters[i].session == session && object->waiters[i].number == number) {
            remove_waiter(object, i);
            session_complete_blocked(objects, session, number, OBJECTS_NONE, (struct span){0});
            return OBJECTS_DONE;
        }
    }
    return OBJECTS_NONE;
}

void waiters_cancel_session(struct objects *objects, struct object *object, uint64_t session,
                            uint64_t last)
{
    for (uint32_t i = 0; i < object->waiting;) {
        struct waiter waiter = object->waiters[i];
        if (waiter.session == session && waiter.number <= last) {
            waiters_withdraw(objects, object, session, waiter.number);
        } else {
            i++;
        }
    }
}

bool waiters_forget(struct object *object, uint64_t session)
{
    uint32_t left = 0, before = object->waiting;
    for (uint32_t i = 0; i < before; i++) {
        if (object->waiters[i].session != session) {
            object->waiters[left++] = object->waiters[i];
        }
    }
    object->waiting = left;
    return left < before;
}

void waiters_free(struct objects *objects, struct object *object)
{
    allocator_free(&objects->allocator, object->waiters);
}

bool waiters_write(const struct object *object, uint32_t position, struct buffer *record)
{
    if (position >= object->waiting) {
        return false;
    }
    const struct waiter *waiter = &object->waiters[position];
    *bytes_extend(record, 1) = RECORD_WAITER;
    bytes_add_varint(record, waiter->session);
    bytes_add_varint(record, waiter->number);
    bytes_add_varint(record, waiter->ttl_ms);
    return true;
}

bool waiters_load(struct objects *objects, struct object *object, struct span record)
{
    struct waiter waiter;
    uint64_t ttl_ms;
    if (!span_take_varint(&record, &waiter.session) || !span_take_varint(&record, &waiter.number) ||
        !span_take_varint(&record, &ttl_ms) || ttl_ms > UINT32_MAX || record.len > 0) {
        return false;
    }
    waiter.ttl_ms = (uint32_t)ttl_ms;
    struct session *session = session_find(objects, waiter.session);
    return session != NULL && waiter.number > 0 && waiter.number <= session->last &&
           waiters_add(objects, object, session, &waiter);
}
