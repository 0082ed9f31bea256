// SPDX-License-Identifier: MIT
// The public API for distributed locks, and their events.
#include "base/util/time_units.h"
#include "strict_internal.h"

void strict_on_lock(void *context, const char *lock, int64_t until_ns, uint64_t token,
                    const char *reason)
{
    strict_emit(context,
                (struct actor_event){.type = until_ns != 0 ? ACTOR_EVENT_LOCK : ACTOR_EVENT_UNLOCK,
                                     .object = lock,
                                     .entry = token,
                                     .until_ns = until_ns,
                                     .reason = reason});
}

int actor_lock_request(struct actor_strict *s, const char *lock, int64_t ttl_ns, bool wait,
                       int64_t timeout_ns, actor_lock_fn *on_lock, void *context)
{
    STRICT_LOCK_SCOPE(s);
    const struct lock_options options = {.name = lock,
                                         .ttl_ns = ttl_ns,
                                         .timeout_ns = timeout_ns,
                                         .waits = wait,
                                         .on_lock = on_lock,
                                         .context = context};
    if (ttl_ns < NS_PER_S || ttl_ns > 3600 * NS_PER_S || !locks_is_valid_name(lock)) {
        return ACTOR_EINVAL;
    }
    return locks_find(&s->locks, lock, context) == NULL && locks_acquire(&s->locks, &options)
               ? ACTOR_OK
               : ACTOR_ESTATE;
}

static int release(struct lock_request *request)
{
    if (request == NULL) {
        return ACTOR_ESTATE;
    }
    locks_release(request);
    return ACTOR_OK;
}

int actor_lock_release(struct actor_strict *s, const char *lock, const void *context)
{
    STRICT_LOCK_SCOPE(s);
    return release(locks_find(&s->locks, lock, context));
}

int64_t actor_lock_held_until(const struct actor_strict *s, const char *lock, const void *context)
{
    STRICT_LOCK_SCOPE(s);
    return locks_until_ns(locks_find(&s->locks, lock, context));
}

// --- Lock functions that allow only one request per lock name ------------------------------------

int actor_lock(struct actor_strict *s, const char *lock, int64_t ttl_ns, bool wait,
               actor_lock_fn *on_lock, void *context)
{
    STRICT_LOCK_SCOPE(s);
    return locks_find_first(&s->locks, lock) == NULL
               ? actor_lock_request(s, lock, ttl_ns, wait, 0, on_lock, context)
               : ACTOR_ESTATE;
}

int actor_unlock(struct actor_strict *s, const char *lock)
{
    STRICT_LOCK_SCOPE(s);
    return release(locks_find_first(&s->locks, lock));
}

int64_t actor_locked_until(const struct actor_strict *s, const char *lock)
{
    STRICT_LOCK_SCOPE(s);
    return locks_until_ns(locks_find_first(&s->locks, lock));
}
