// SPDX-License-Identifier: MIT
// The lock type: one session holds the lock for as long as that session sends keepalives. The
// fencing token is the log index at which the lock was acquired. Tokens only increase, so a
// protected resource can reject a previous holder.
#include "strict/objects/base/reply.h"
#include "strict/objects/base/session.h"
#include "strict/objects/base/waiters.h"
#include "types.h"

enum { TTL_DEFAULT_MS = 10000 };

static void grant(struct objects *objects, struct object *lock, struct session *session,
                  uint32_t ttl_ms)
{
    lock->ttl = (struct ttl){
        .object = lock,
        .ttl_ms = ttl_ms,
        .session = session->id,
        .token = objects->index,
        .keepalive = &session->keepalive,
    };
    ttl_begin(&objects->ttls, &lock->ttl);
}

// Releases the lock. The first waiter, if any, acquires the lock and gets its response.
static void grant_to_next(struct objects *objects, struct object *lock)
{
    struct waiter next;
    ttl_end(&objects->ttls, &lock->ttl);
    if (waiters_dequeue(lock, &next)) {
        grant(objects, lock, session_find(objects, next.session), next.ttl_ms);
        session_complete_blocked(objects, next.session, next.number, OBJECTS_DONE,
                                 (struct span){0});
    }
}

static struct span holder_of(const struct call *call)
{
    return span_of(session_find(call->objects, call->object->ttl.session)->node);
}

// --- Operations --------------------------------------------------------------------------------

static int held(struct call *call)
{
    const struct object *lock = call->object;
    if (lock->ttl.token == 0) {
        return OBJECTS_NONE;
    }
    reply_map(call, 3);
    reply_text(call, span_of("node"));
    reply_text(call, holder_of(call));
    reply_text(call, span_of("token"));
    reply_number(call, (int64_t)lock->ttl.token);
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
    struct call_options options = {0};
    if (call->count > 0) {
        options = call->arguments[0].options;
    }
    uint32_t ttl_ms = options.ttl_ms != 0 ? options.ttl_ms : TTL_DEFAULT_MS;
    if (!call_may_grow(call, 0)) {
        return OBJECTS_FULL;
    }
    if (lock->ttl.token == 0) {
        grant(call->objects, lock, call->session, ttl_ms);
        return OBJECTS_DONE;
    }
    if (lock->ttl.session == call->session->id) {
        reply_number(call, (int64_t)lock->ttl.token);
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
    const struct ttl *ttl = &call->object->ttl;
    if (ttl->token == 0) {
        return OBJECTS_NONE;
    }
    if (ttl->session != call->session->id) {
        return held_by_another(call);
    }
    grant_to_next(call->objects, call->object);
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
    return lock->ttl.token == 0;
}

static bool can_block(const struct object *lock)
{
    return lock->ttl.token != 0;
}

static void clear(struct objects *objects, struct object *lock)
{
    if (lock->ttl.token != 0) {
        ttl_end(&objects->ttls, &lock->ttl);
    }
}

static bool write(const struct object *lock, uint32_t *at, struct buffer *record)
{
    if ((*at)++ > 0) {
        return false;
    }
    bytes_add_varint(record, lock->ttl.session);
    bytes_add_varint(record, lock->ttl.token);
    bytes_add_varint(record, lock->ttl.ttl_ms);
    return true;
}

static bool load(struct objects *objects, struct object *lock, uint32_t nth, struct span record)
{
    uint64_t id, token, ttl_ms;
    if (nth > 0 || !span_take_varint(&record, &id) || !span_take_varint(&record, &token) ||
        !span_take_varint(&record, &ttl_ms) || record.len > 0) {
        return false;
    }
    struct session *session = session_find(objects, id);
    if (session == NULL || token == 0 || token > objects->index || ttl_ms == 0 ||
        ttl_ms > UINT32_MAX) {
        return false;
    }
    grant(objects, lock, session, (uint32_t)ttl_ms);
    lock->ttl.token = token;
    return true;
}

static struct ttl *find_ttl(struct object *lock, struct span key)
{
    return key.len == 0 ? &lock->ttl : NULL;
}

static void on_ttl_expired(struct objects *objects, struct ttl *ttl)
{
    struct object *lock = ttl->object;
    grant_to_next(objects, lock);
    reply_emit_change(objects, lock, (struct span){0});
}

const struct object_type type_lock = {
    .name = "lock",
    .operations = operations,
    .count = sizeof operations / sizeof *operations,
    .is_empty = is_empty,
    .clear = clear,
    .write = write,
    .load = load,
    .can_block = can_block,
    .find_ttl = find_ttl,
    .on_ttl_expired = on_ttl_expired,
};
