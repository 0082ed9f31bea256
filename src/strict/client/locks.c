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

static const char *name_of(const struct lock_request *hold)
{
    return hold->object + strlen("lock/");
}

void locks_init(struct locks *l, struct replica *member, struct leader_rpc *rpc,
                struct calls *calls)
{
    *l = (struct locks){.member = member, .rpc = rpc, .calls = calls};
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

static void forget(struct lock_request *hold)
{
    struct locks *l = hold->locks;
    for (uint32_t i = 0; i < l->count; i++) {
        if (l->list[i] == hold) {
            l->list[i] = l->list[--l->count];
            free(hold);
            return;
        }
    }
}

// Notifies the observer that a lock has ended, if the lock was ever held.
static void tell_end(const struct lock_request *last, const char *reason)
{
    const struct locks *l = last->locks;
    if (last->until_ns != 0 && l->observer != NULL) {
        l->observer(l->observer_context, name_of(last), 0, last->token, reason);
    }
}

static void lose(struct lock_request *hold, const char *reason)
{
    struct lock_request last = *hold;
    forget(hold);
    tell_end(&last, reason);
    last.on_lock(last.context, name_of(&last), 0, last.token, reason);
}

void locks_free(struct locks *l)
{
    while (l->count > 0) {
        lose(l->list[l->count - 1], "stop");
    }
}

// The observer runs first and may release the lock, so the lock is looked up again.
static void confirm(struct lock_request *hold, int64_t until_ns)
{
    struct locks *l = hold->locks;
    bool is_new = hold->until_ns == 0;
    hold->until_ns = until_ns;
    struct lock_request now = *hold;
    if (l->observer != NULL) {
        l->observer(l->observer_context, name_of(&now), until_ns, now.token,
                    is_new ? "new" : "renewed");
        hold = find(l, name_of(&now));
    }
    if (hold != NULL && hold->token == now.token) {
        now.on_lock(now.context, name_of(&now), until_ns, now.token, NULL);
    }
}

// --- Acquiring and releasing ---------------------------------------------------------------------

static void give_back(struct locks *l, const char *object)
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
static void on_answer(void *context, const struct calls_response *answer)
{
    struct lock_request *hold = context;
    struct locks *l = hold->locks;
    if (answer->result != OBJECTS_DONE) {
        if (hold->is_unwanted) {
            forget(hold);
        } else {
            lose(hold, reason_of(answer->result));
        }
        return;
    }
    if (hold->is_unwanted) {
        give_back(l, hold->object);
        forget(hold);
        return;
    }
    hold->token = answer->index;
    l->is_keepalive_due = true;
    replica_schedule_poll(l->member, replica_now_ns());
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
    struct lock_request *hold = calloc(1, sizeof *hold);
    if (hold == NULL || l->count == LOCKS_MAX || strlen(name) >= NAME_BYTES ||
        find(l, name) != NULL) {
        free(hold);
        return false;
    }
    hold->locks = l;
    hold->ttl_ns = ttl_ns;
    hold->on_lock = on_lock;
    hold->context = context;
    snprintf(hold->object, sizeof hold->object, "lock/%s", name);
    if (!calls_submit(l->calls,
                      &(struct calls_request){.object = hold->object,
                                              .operation = "take",
                                              .arguments = options,
                                              .len = write_options(options, ttl_ns, waits),
                                              .on_answer = on_answer,
                                              .context = hold})) {
        free(hold);
        return false;
    }
    l->list[l->count++] = hold;
    return true;
}

bool locks_release(struct locks *l, const char *name)
{
    struct lock_request *hold = find(l, name);
    if (hold == NULL || hold->is_unwanted) {
        return false;
    }
    if (hold->token == 0) {
        hold->is_unwanted = true; // on_answer() releases the lock once it is granted
        return true;
    }
    struct lock_request last = *hold;
    forget(hold);
    tell_end(&last, "released");
    give_back(l, last.object);
    return true;
}

int64_t locks_until_ns(const struct locks *l, const char *name)
{
    const struct lock_request *hold = find(l, name);
    return hold != NULL && hold->until_ns > replica_now_ns() ? hold->until_ns : 0;
}

// --- Keepalives ----------------------------------------------------------------------------------

// The leader's acknowledgement proves that the session is alive, but not which locks it holds. A
// node that was partitioned while it waited may learn of a grant after the lock has passed to
// another node. A keepalive therefore counts only once this member has reached the leader's applied
// index, and only for locks whose token still matches.
static void count_sign(struct locks *l)
{
    if (!l->is_confirmed || l->is_counted || replica_applied(l->member) < l->index) {
        return;
    }
    l->is_counted = true;
    for (uint32_t i = l->count; i-- > 0 && i < l->count;) {
        struct lock_request *hold = l->list[i];
        if (hold->token == 0) {
            continue;
        }
        if (objects_token(replica_objects(l->member), hold->object) != hold->token) {
            lose(hold, "lease");
            continue;
        }
        confirm(hold, l->keepalive_sent_ns + hold->ttl_ns * 9 / 10);
    }
}

void locks_on_response(struct locks *l, const struct rpc_response *reply)
{
    if (reply->ticket != l->ticket || l->is_confirmed || reply->result != RAFT_ACCEPTED) {
        return;
    }
    l->is_confirmed = true;
    l->index = reply->index;
    count_sign(l);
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

static void sign(struct locks *l, int64_t now_ns)
{
    l->keepalive_sent_ns = now_ns;
    l->is_keepalive_due = false;
    l->is_confirmed = l->is_counted = false;
    l->ticket++;
    leader_rpc_send(l->rpc, &(struct rpc_request){.rpc_type = RPC_KEEPALIVE,
                                                  .ticket = l->ticket,
                                                  .id = l->calls->session});
}

// Reports expired locks before doing anything else.
void locks_poll(struct locks *l, int64_t now_ns)
{
    int64_t next_ns = INT64_MAX;
    for (uint32_t i = l->count; i-- > 0 && i < l->count;) {
        struct lock_request *hold = l->list[i];
        if (hold->until_ns != 0 && hold->until_ns <= now_ns) {
            give_back(l, hold->object); // the cluster may still consider the lock held
            lose(hold, "lease");
        } else if (hold->until_ns != 0 && hold->until_ns < next_ns) {
            next_ns = hold->until_ns;
        }
    }
    count_sign(l);
    if (l->calls->session != 0) {
        if (l->is_keepalive_due || now_ns >= l->keepalive_sent_ns + interval_ns(l)) {
            sign(l, now_ns);
        }
        int64_t sign_ns = l->keepalive_sent_ns + interval_ns(l);
        next_ns = sign_ns < next_ns ? sign_ns : next_ns;
    }
    replica_schedule_poll(l->member, next_ns);
}
