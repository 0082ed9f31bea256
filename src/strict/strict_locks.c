// SPDX-License-Identifier: MIT
// The public API for distributed locks, and their events.
#include "strict_internal.h"
#include "util/time_units.h"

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

int actor_lock(struct actor_strict *s, const char *lock, int64_t ttl_ns, bool wait,
               actor_lock_fn *on_lock, void *context)
{
    STRICT_LOCK_SCOPE(s);
    if (ttl_ns < NS_PER_S || ttl_ns > 3600 * NS_PER_S) {
        return ACTOR_EINVAL;
    }
    return locks_acquire(&s->locks, lock, ttl_ns, wait, on_lock, context) ? ACTOR_OK : ACTOR_ESTATE;
}

int actor_unlock(struct actor_strict *s, const char *lock)
{
    STRICT_LOCK_SCOPE(s);
    return locks_release(&s->locks, lock) ? ACTOR_OK : ACTOR_ESTATE;
}

int64_t actor_locked_until(const struct actor_strict *s, const char *lock)
{
    STRICT_LOCK_SCOPE(s);
    return locks_until_ns(&s->locks, lock);
}
