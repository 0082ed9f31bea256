// SPDX-License-Identifier: MIT
// The lock type: one session holds the lock for as long as that session sends keepalives. The
// fencing token is the log index at which the lock was acquired. Tokens only increase, so a
// protected resource can reject a previous holder.
#include "objects/base/reply.h"
#include "objects/base/session.h"
#include "objects/base/tell.h"
#include "objects/base/waiters.h"
#include "types.h"

enum { TTL_DEFAULT_MS = 10000 };

static void give(struct objects *objects, struct object *lock, struct session *session,
                 uint32_t ttl_ms)
{
    lock->lease = (struct lease){
        .object = lock,
        .ttl_ms = ttl_ms,
        .session = session->id,
        .token = objects->index,
        .signs = &session->signs,
    };
    lease_begin(&objects->leases, &lock->lease);
}

// Releases the lock. The first waiter, if any, acquires the lock and gets its response.
static void pass_on(struct objects *objects, struct object *lock)
{
    struct waiter next;
    lease_end(&objects->leases, &lock->lease);
    if (waiters_take(lock, &next)) {
        give(objects, lock, session_find(objects, next.session), next.ttl_ms);
        session_answer(objects, next.session, next.number, OBJECTS_DONE, (struct span){0});
    }
}

static struct span holder_of(const struct call *call)
{
    return span_of(session_find(call->objects, call->object->lease.session)->node);
}

// --- Operations --------------------------------------------------------------------------------

static int held(struct call *call)
{
    const struct object *lock = call->object;
    if (lock->lease.token == 0) {
        return OBJECTS_NONE;
    }
    reply_map(call, 3);
    reply_text(call, span_of("node"));
    reply_text(call, holder_of(call));
    reply_text(call, span_of("token"));
    reply_number(call, (int64_t)lock->lease.token);
    reply_text(call, span_of("waiting"));
    reply_number(call, lock->waiting);
    return OBJECTS_DONE;
}

static int held_by_another(struct call *call)
{
    reply_text(call, holder_of(call));
    return OBJECTS_HELD;
}

static int take(struct call *call)
{
    struct object *lock = call->object;
    struct options options = {0};
    if (call->count > 0) {
        options = call->arguments[0].options;
    }
    uint32_t ttl_ms = options.ttl_ms != 0 ? options.ttl_ms : TTL_DEFAULT_MS;
    if (!has_room(call, 0)) {
        return OBJECTS_FULL;
    }
    if (lock->lease.token == 0) {
        give(call->objects, lock, call->session, ttl_ms);
        return OBJECTS_DONE;
    }
    if (lock->lease.session == call->session->id) {
        reply_number(call, (int64_t)lock->lease.token);
        return OBJECTS_EXISTS;
    }
    if (!options.waits) {
        return held_by_another(call);
    }
    const struct waiter waiter = {call->session->id, call->number, ttl_ms};
    return waiters_add(call->objects, lock, call->session, &waiter) ? OBJECTS_WAITING
                                                                    : OBJECTS_FULL;
}

static int release(struct call *call)
{
    const struct lease *lease = &call->object->lease;
    if (lease->token == 0) {
        return OBJECTS_NONE;
    }
    if (lease->session != call->session->id) {
        return held_by_another(call);
    }
    pass_on(call->objects, call->object);
    return OBJECTS_DONE;
}

static int withdraw(struct call *call)
{
    return waiters_withdraw(call->objects, call->object, call->session->id,
                            (uint64_t)call->arguments[0].number);
}

static const struct operation operations[] = {
    {{"lock", "held", .reads = true,
      .what = "Returns the holder's node, its token and the number of waiters; `none` if free."},
     held},
    {{"lock", "take", .count = 1, .arguments = {OBJECTS_TAKE_LOCK},
      .what = "Acquires the lock, with a default `ttl` of 10 s. If another session holds it: "
              "`held`, or blocks with `wait`."},
     take},
    {{"lock", "release",
      .what = "Releases the lock to the next waiter; `held` if another session holds it."},
     release},
    {{"lock", "withdraw", .least = 1, .count = 1, .arguments = {OBJECTS_NUMBER},
      .what = "Cancels this session's waiting call NUMBER, which then returns `none`."},
     withdraw},
};

// --- Type callbacks ----------------------------------------------------------------------------

static bool is_empty(const struct object *lock)
{
    return lock->lease.token == 0;
}

static bool may_be_waited_for(const struct object *lock)
{
    return lock->lease.token != 0;
}

static void clear(struct objects *objects, struct object *lock)
{
    if (lock->lease.token != 0) {
        lease_end(&objects->leases, &lock->lease);
    }
}

static bool write(const struct object *lock, uint32_t *at, struct buffer *record)
{
    if ((*at)++ > 0) {
        return false;
    }
    bytes_add_number(record, lock->lease.session);
    bytes_add_number(record, lock->lease.token);
    bytes_add_number(record, lock->lease.ttl_ms);
    return true;
}

static bool load(struct objects *objects, struct object *lock, uint32_t nth, struct span record)
{
    uint64_t id, token, ttl_ms;
    if (nth > 0 || !span_take_number(&record, &id) || !span_take_number(&record, &token) ||
        !span_take_number(&record, &ttl_ms) || record.len > 0) {
        return false;
    }
    struct session *session = session_find(objects, id);
    if (session == NULL || token == 0 || token > objects->index || ttl_ms == 0 ||
        ttl_ms > UINT32_MAX) {
        return false;
    }
    give(objects, lock, session, (uint32_t)ttl_ms);
    lock->lease.token = token;
    return true;
}

static struct lease *find_lease(struct object *lock, struct span key)
{
    return key.len == 0 ? &lock->lease : NULL;
}

static void on_lease_over(struct objects *objects, struct lease *lease)
{
    struct object *lock = lease->object;
    pass_on(objects, lock);
    tell_change(objects, lock, (struct span){0});
}

const struct kind kind_lock = {
    .name = "lock",
    .operations = operations,
    .count = sizeof operations / sizeof *operations,
    .is_empty = is_empty,
    .clear = clear,
    .write = write,
    .load = load,
    .may_be_waited_for = may_be_waited_for,
    .find_lease = find_lease,
    .on_lease_over = on_lease_over,
};
