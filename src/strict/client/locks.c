// SPDX-License-Identifier: MIT
// Acquires and releases locks, and renews them with session keepalives.
#include "locks.h"

#include "util/byte_order.h"
#include "util/time_units.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { NAME_BYTES = OBJECTS_KEY_MAX + 1 };

struct lock_request {
    struct locks *locks;
    char object[8 + NAME_BYTES]; // "lock/NAME"
    int64_t ttl_ns, until_ns;    // until_ns is 0 until a keepalive confirms the lock
    uint64_t token;              // the fencing token; 0: not granted yet
    bool is_unwanted;            // released before it was granted
    lock_fn *on_lock;
    void *context;
};

static const char *name_of(const struct lock_request *lock)
{
    return lock->object + strlen("lock/");
}

void locks_init(struct locks *l, struct replica *replica, struct leader_rpc *rpc,
                struct calls *calls)
{
    *l = (struct locks){.replica = replica, .rpc = rpc, .calls = calls};
}

void locks_set_observer(struct locks *l, lock_fn *observer, void *context)
{
    l->observer = observer;
    l->observer_context = context;
}

static struct lock_request *find(const struct locks *l, const char *name)
{
    for (uint32_t i = 0; i < l->count; i++) {
        if (strcmp(name_of(l->list[i]), name) == 0) {
            return l->list[i];
        }
    }
    return NULL;
}

static void remove_lock(struct lock_request *lock)
{
    struct locks *l = lock->locks;
    for (uint32_t i = 0; i < l->count; i++) {
        if (l->list[i] == lock) {
            l->list[i] = l->list[--l->count];
            free(lock);
            return;
        }
    }
}

// Notifies the observer that a lock has ended, if the lock was ever held.
static void notify_end(const struct lock_request *last, const char *reason)
{
    const struct locks *l = last->locks;
    if (last->until_ns != 0 && l->observer != NULL) {
        l->observer(l->observer_context, name_of(last), 0, last->token, reason);
    }
}

static void lose(struct lock_request *lock, const char *reason)
{
    struct lock_request last = *lock;
    remove_lock(lock);
    notify_end(&last, reason);
    last.on_lock(last.context, name_of(&last), 0, last.token, reason);
}

void locks_free(struct locks *l)
{
    while (l->count > 0) {
        lose(l->list[l->count - 1], "stop");
    }
}

// The observer runs first and may release the lock, so the lock is looked up again.
static void confirm(struct lock_request *lock, int64_t until_ns)
{
    struct locks *l = lock->locks;
    bool is_new = lock->until_ns == 0;
    lock->until_ns = until_ns;
    struct lock_request now = *lock;
    if (l->observer != NULL) {
        l->observer(l->observer_context, name_of(&now), until_ns, now.token,
                    is_new ? "new" : "renewed");
        lock = find(l, name_of(&now));
    }
    if (lock != NULL && lock->token == now.token) {
        now.on_lock(now.context, name_of(&now), until_ns, now.token, NULL);
    }
}

// --- Acquiring and releasing ---------------------------------------------------------------------

static void submit_release(struct locks *l, const char *object)
{
    calls_submit(l->calls, &(struct calls_request){.object = object, .operation = "release"});
}

static const char *reason_of(int result)
{
    switch (result) {
    case OBJECTS_HELD:
        return "held";
    case OBJECTS_NONE:
        return "withdrawn";
    case CALLS_NO_LEADER:
        return "no-leader";
    case CALLS_UNKNOWN:
        return "unknown";
    case CALLS_BUSY:
    case OBJECTS_FULL:
        return "busy";
    default:
        return "bad";
    }
}

// A granted lock becomes usable only when a keepalive is counted after this response. That
// keepalive may have been sent earlier.
static void on_response(void *context, const struct calls_response *response)
{
    struct lock_request *lock = context;
    struct locks *l = lock->locks;
    if (response->result != OBJECTS_DONE) {
        if (lock->is_unwanted) {
            remove_lock(lock);
        } else {
            lose(lock, reason_of(response->result));
        }
        return;
    }
    if (lock->is_unwanted) {
        submit_release(l, lock->object);
        remove_lock(lock);
        return;
    }
    lock->token = response->index;
    l->is_keepalive_due = true;
    replica_schedule_poll(l->replica, replica_now_ns());
}

// Encodes the arguments [{"ttl": SECONDS, "wait": WAITS}] as CBOR.
static size_t write_options(uint8_t *to, int64_t ttl_ns, bool waits)
{
    static const uint8_t ttl[] = {0x81, 0xa2, 0x63, 't', 't', 'l', 0xfb};
    static const uint8_t wait[] = {0x64, 'w', 'a', 'i', 't'};
    double seconds = (double)ttl_ns / (double)NS_PER_S;
    uint64_t bits;
    memcpy(&bits, &seconds, sizeof bits);
    memcpy(to, ttl, sizeof ttl);
    be_store(to + sizeof ttl, bits, 8);
    memcpy(to + sizeof ttl + 8, wait, sizeof wait);
    to[sizeof ttl + 8 + sizeof wait] = waits ? 0xf5 : 0xf4;
    return sizeof ttl + 8 + sizeof wait + 1;
}

bool locks_acquire(struct locks *l, const char *name, int64_t ttl_ns, bool waits, lock_fn *on_lock,
                   void *context)
{
    uint8_t options[32];
    struct lock_request *lock = calloc(1, sizeof *lock);
    if (lock == NULL || l->count == LOCKS_MAX || strlen(name) >= NAME_BYTES ||
        find(l, name) != NULL) {
        free(lock);
        return false;
    }
    lock->locks = l;
    lock->ttl_ns = ttl_ns;
    lock->on_lock = on_lock;
    lock->context = context;
    snprintf(lock->object, sizeof lock->object, "lock/%s", name);
    if (!calls_submit(l->calls,
                      &(struct calls_request){.object = lock->object,
                                              .operation = "take",
                                              .arguments = options,
                                              .len = write_options(options, ttl_ns, waits),
                                              .on_response = on_response,
                                              .context = lock})) {
        free(lock);
        return false;
    }
    l->list[l->count++] = lock;
    return true;
}

bool locks_release(struct locks *l, const char *name)
{
    struct lock_request *lock = find(l, name);
    if (lock == NULL || lock->is_unwanted) {
        return false;
    }
    if (lock->token == 0) {
        lock->is_unwanted = true; // on_response() releases the lock once it is granted
        return true;
    }
    struct lock_request last = *lock;
    remove_lock(lock);
    notify_end(&last, "released");
    submit_release(l, last.object);
    return true;
}

int64_t locks_until_ns(const struct locks *l, const char *name)
{
    const struct lock_request *lock = find(l, name);
    return lock != NULL && lock->until_ns > replica_now_ns() ? lock->until_ns : 0;
}

// --- Keepalives ----------------------------------------------------------------------------------

// The leader's acknowledgement proves that the session is alive, but not which locks it holds. A
// node that was partitioned while it waited may learn of a grant after the lock has passed to
// another node. A keepalive therefore counts only once this member has reached the leader's applied
// index, and only for locks whose token still matches.
static void apply_keepalive(struct locks *l)
{
    if (!l->is_confirmed || l->is_counted || replica_applied(l->replica) < l->index) {
        return;
    }
    l->is_counted = true;
    for (uint32_t i = l->count; i-- > 0 && i < l->count;) {
        struct lock_request *lock = l->list[i];
        if (lock->token == 0) {
            continue;
        }
        if (objects_token(replica_objects(l->replica), lock->object) != lock->token) {
            lose(lock, "lease");
            continue;
        }
        confirm(lock, l->keepalive_sent_ns + lock->ttl_ns * 9 / 10);
    }
}

void locks_on_response(struct locks *l, const struct rpc_response *response)
{
    if (response->ticket != l->ticket || l->is_confirmed || response->result != RAFT_ACCEPTED) {
        return;
    }
    l->is_confirmed = true;
    l->index = response->index;
    apply_keepalive(l);
}

// The keepalive interval: a third of the shortest TTL, and at most one second for the session's
// other state. An unacknowledged keepalive is repeated after a quarter of that.
static int64_t interval_ns(const struct locks *l)
{
    int64_t interval = NS_PER_S;
    for (uint32_t i = 0; i < l->count; i++) {
        interval = l->list[i]->ttl_ns / 3 < interval ? l->list[i]->ttl_ns / 3 : interval;
    }
    return l->is_confirmed ? interval : interval / 4;
}

static void send_keepalive(struct locks *l, int64_t now_ns)
{
    l->keepalive_sent_ns = now_ns;
    l->is_keepalive_due = false;
    l->is_confirmed = l->is_counted = false;
    l->ticket++;
    leader_rpc_send(
        l->rpc,
        &(struct rpc_request){.type = RPC_KEEPALIVE, .ticket = l->ticket, .id = l->calls->session});
}

// Reports expired locks before doing anything else.
void locks_poll(struct locks *l, int64_t now_ns)
{
    int64_t next_ns = INT64_MAX;
    for (uint32_t i = l->count; i-- > 0 && i < l->count;) {
        struct lock_request *lock = l->list[i];
        if (lock->until_ns != 0 && lock->until_ns <= now_ns) {
            submit_release(l, lock->object); // the cluster may still consider the lock held
            lose(lock, "lease");
        } else if (lock->until_ns != 0 && lock->until_ns < next_ns) {
            next_ns = lock->until_ns;
        }
    }
    apply_keepalive(l);
    if (l->calls->session != 0) {
        if (l->is_keepalive_due || now_ns >= l->keepalive_sent_ns + interval_ns(l)) {
            send_keepalive(l, now_ns);
        }
        int64_t keepalive_ns = l->keepalive_sent_ns + interval_ns(l);
        next_ns = keepalive_ns < next_ns ? keepalive_ns : next_ns;
    }
    replica_schedule_poll(l->replica, next_ns);
}
