// SPDX-License-Identifier: MIT
// Queues, acquires and releases locks, and renews them with session keepalives.
#include "locks.h"

#include "base/util/byte_order.h"
#include "base/util/time_units.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define PREFIX "lock/"

enum lock_state {
    LOCK_QUEUED, // waiting behind another request of this node for the same lock
    LOCK_FIRST,  // first in this node's queue; the `take` call is not submitted yet
    LOCK_TAKING, // the `take` call is submitted and awaits its final response
    // The request was cancelled after it had asked the cluster for the lock. If the cluster still
    // grants the lock, the lock is released at once.
    LOCK_ABANDONED,
    LOCK_GRANTED,
    // The request is finished. It stays in the list until locks_poll() frees it, so that a callback
    // cannot free an element of the list during an iteration.
    LOCK_ENDED,
};

struct lock_request {
    TAILQ_ENTRY(lock_request) next;
    struct locks *locks;
    enum lock_state state;
    char object[OBJECTS_KEY_MAX + 1]; // the lock's object name, "lock/NAME"
    bool waits;
    int64_t ttl_ns;
    int64_t deadline_ns; // when the request times out if the lock has not been acquired by then
    // When the right to use the lock ends; 0 until the leader has acknowledged a keepalive.
    int64_t until_ns;
    uint64_t token; // the log index at which the lock was granted (fencing token); 0: not granted
    // Nonzero if this node already holds the lock because the application called the `take`
    // operation directly; the value is that holder's fencing token. This request then waits on this
    // node, because the cluster cannot queue a session behind itself.
    uint64_t blocking_token;
    lock_fn *on_lock;
    void *context;
};

static const char *name_of(const struct lock_request *lock)
{
    return lock->object + strlen(PREFIX);
}

static bool is_live(const struct lock_request *lock)
{
    return lock->state != LOCK_ABANDONED && lock->state != LOCK_ENDED;
}

// Returns the token of the lock's holder according to this member's replica; 0: the lock is free.
static uint64_t current_token(const struct lock_request *lock)
{
    return objects_token(replica_objects(lock->locks->replica), lock->object);
}

static void poll_soon(struct locks *l)
{
    replica_schedule_poll(l->replica, replica_now_ns());
}

void locks_init(struct locks *l, struct replica *replica, struct leader_rpc *rpc,
                struct calls *calls)
{
    *l = (struct locks){.replica = replica, .rpc = rpc, .calls = calls};
    TAILQ_INIT(&l->list);
}

void locks_set_observer(struct locks *l, lock_fn *observer, void *context)
{
    l->observer = observer;
    l->observer_context = context;
}

// --- The local queue -----------------------------------------------------------------------------

struct lock_request *locks_find_first(const struct locks *l, const char *name)
{
    struct lock_request *lock;
    TAILQ_FOREACH(lock, &l->list, next)
    {
        if (is_live(lock) && strcmp(name_of(lock), name) == 0) {
            return lock;
        }
    }
    return NULL;
}

struct lock_request *locks_find(const struct locks *l, const char *name, const void *context)
{
    struct lock_request *lock;
    TAILQ_FOREACH(lock, &l->list, next)
    {
        if (is_live(lock) && lock->context == context && strcmp(name_of(lock), name) == 0) {
            return lock;
        }
    }
    return NULL;
}

// Returns the request at the head of this node's queue for the lock. Unlike locks_find_first(),
// this includes a cancelled request that still awaits the cluster's response.
static struct lock_request *front_of_queue(const struct locks *l, const char *name)
{
    struct lock_request *lock;
    TAILQ_FOREACH(lock, &l->list, next)
    {
        if (lock->state != LOCK_ENDED && strcmp(name_of(lock), name) == 0) {
            return lock;
        }
    }
    return NULL;
}

static void leave_queue(struct lock_request *lock)
{
    struct locks *l = lock->locks;
    lock->state = LOCK_ENDED;
    l->count--;
    struct lock_request *front = front_of_queue(l, name_of(lock));
    if (front != NULL && front->state == LOCK_QUEUED) {
        front->state = LOCK_FIRST;
    }
    poll_soon(l);
}

// --- Ending a request ----------------------------------------------------------------------------

// Asks the cluster to release the lock. The next request on this node may ask for the lock right
// away, because a node's calls are applied in the order of submission.
static void submit_release(const struct lock_request *lock)
{
    calls_submit(lock->locks->calls,
                 &(struct calls_request){.object = lock->object, .operation = "release"});
}

static void on_response(void *context, const struct calls_response *response);

static bool is_same(const void *context, const void *wanted)
{
    return context == wanted;
}

// Ends a lock request: releases the lock, or cancels the wait in the cluster. If the lock was ever
// held, also notifies the callback that watches all locks.
static void end_request(struct lock_request *lock, const char *reason)
{
    struct locks *l = lock->locks;
    if (lock->state == LOCK_TAKING) {
        lock->state = LOCK_ABANDONED;
        calls_expire_matching(l->calls, on_response, is_same, lock);
        return;
    }
    if (lock->state == LOCK_GRANTED && !l->is_stopped) {
        submit_release(lock);
    }
    leave_queue(lock);
    if (lock->until_ns != 0 && l->observer != NULL) {
        l->observer(l->observer_context, name_of(lock), 0, lock->token, reason);
    }
}

static void fail_request(struct lock_request *lock, const char *reason)
{
    end_request(lock, reason);
    lock->on_lock(lock->context, name_of(lock), 0, lock->token, reason);
}

void locks_release(struct lock_request *lock)
{
    end_request(lock, "released");
}

bool locks_stop(struct locks *l)
{
    struct lock_request *lock;
    bool has_granted = false;
    l->is_stopped = true;
    TAILQ_FOREACH(lock, &l->list, next)
    {
        has_granted |= lock->state == LOCK_GRANTED;
    }
    TAILQ_FOREACH(lock, &l->list, next)
    {
        if (is_live(lock)) {
            fail_request(lock, "stop");
        }
    }
    return has_granted;
}

static void free_requests(struct locks *l, bool only_ended)
{
    struct lock_request *after;
    for (struct lock_request *lock = TAILQ_FIRST(&l->list); lock != NULL; lock = after) {
        after = TAILQ_NEXT(lock, next);
        if (!only_ended || lock->state == LOCK_ENDED) {
            TAILQ_REMOVE(&l->list, lock, next);
            free(lock);
        }
    }
}

void locks_free(struct locks *l)
{
    locks_stop(l);
    free_requests(l, false);
}

// --- Acquiring -----------------------------------------------------------------------------------

static const char *reason_of(int result)
{
    switch (result) {
    case OBJECTS_HELD:
    case OBJECTS_EXISTS:
        return "held";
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

// Returns whether to ask for the lock again after an attempt failed with `result`. Only a request
// that is willing to wait retries, and only after these results:
//  - OBJECTS_EXISTS: this node already holds the lock, through a direct `take` call.
//  - OBJECTS_NONE or CALLS_UNKNOWN: the cluster missed this node's keepalives, and has cancelled
//    the wait or ended the session.
static bool should_retry(const struct lock_request *lock, int result)
{
    return lock->waits &&
           (result == OBJECTS_EXISTS || result == OBJECTS_NONE || result == CALLS_UNKNOWN);
}

// Handles the cluster's response to a request for a lock. A grant is not reported to the
// application yet: that happens once the leader has also acknowledged a keepalive, even one sent
// before the grant.
static void on_response(void *context, const struct calls_response *response)
{
    struct lock_request *lock = context;
    if (lock->state == LOCK_ABANDONED) {
        if (response->result == OBJECTS_DONE) {
            submit_release(lock);
        }
        leave_queue(lock);
        return;
    }
    poll_soon(lock->locks);
    if (response->result == OBJECTS_DONE) {
        lock->state = LOCK_GRANTED;
        lock->token = response->index;
        lock->locks->is_keepalive_due = true;
        return;
    }
    lock->state = LOCK_FIRST;
    lock->blocking_token = response->result == OBJECTS_EXISTS ? current_token(lock) : 0;
    if (!should_retry(lock, response->result)) {
        fail_request(lock, reason_of(response->result));
    }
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

// Asks the cluster for the lock, with a `take` call. If memory runs out, the request's state stays
// LOCK_FIRST (not yet submitted).
static bool submit_take(struct lock_request *lock)
{
    uint8_t options[32];
    struct calls_request take = {.object = lock->object,
                                 .operation = "take",
                                 .arguments = options,
                                 .len = write_options(options, lock->ttl_ns, lock->waits),
                                 .needs_outcome = true,
                                 .on_response = on_response,
                                 .context = lock};
    bool is_submitted = calls_submit(lock->locks->calls, &take);
    lock->state = is_submitted ? LOCK_TAKING : LOCK_FIRST;
    return is_submitted;
}

bool locks_is_valid_name(const char *name)
{
    char object[OBJECTS_KEY_MAX + 1];
    return name[0] != '\0' && strchr(name, '/') == NULL &&
           snprintf(object, sizeof object, PREFIX "%s", name) < (int)sizeof object &&
           calls_is_well_formed(&(struct calls_request){.object = object, .operation = "take"});
}

bool locks_acquire(struct locks *l, const struct lock_options *options)
{
    struct lock_request *lock =
        l->count < LOCKS_MAX && !l->is_stopped ? malloc(sizeof *lock) : NULL;
    if (lock == NULL) {
        return false;
    }
    *lock = (struct lock_request){
        .locks = l,
        .state = LOCK_QUEUED,
        .waits = options->waits,
        .ttl_ns = options->ttl_ns,
        .deadline_ns = calls_deadline_ns(replica_now_ns(), options->timeout_ns),
        .on_lock = options->on_lock,
        .context = options->context,
    };
    snprintf(lock->object, sizeof lock->object, PREFIX "%s", options->name);
    if (front_of_queue(l, options->name) == NULL) {
        submit_take(lock);
    }
    TAILQ_INSERT_TAIL(&l->list, lock, next);
    l->count++;
    poll_soon(l);
    return true;
}

int64_t locks_until_ns(const struct lock_request *lock)
{
    return lock != NULL && lock->until_ns > replica_now_ns() ? lock->until_ns : 0;
}

// --- Keepalives ----------------------------------------------------------------------------------

// Tells the application that it holds the lock until `until_ns`. The callback that watches all
// locks runs before the request's own callback, and may release the lock.
static void confirm(struct lock_request *lock, int64_t until_ns)
{
    const struct locks *l = lock->locks;
    bool is_new = lock->until_ns == 0;
    lock->until_ns = until_ns;
    if (l->observer != NULL) {
        l->observer(l->observer_context, name_of(lock), until_ns, lock->token,
                    is_new ? "new" : "renewed");
    }
    if (lock->state == LOCK_GRANTED) {
        lock->on_lock(lock->context, name_of(lock), until_ns, lock->token, NULL);
    }
}

// Renews a granted lock after the leader has acknowledged the keepalive sent at `sent_ns`. The lock
// is then valid for 90% of its TTL from that time. Also detects that the lock has been lost.
static void renew(struct lock_request *lock, int64_t sent_ns)
{
    int64_t now_ns = replica_now_ns(), until_ns = sent_ns + lock->ttl_ns * 9 / 10;
    bool is_confirmed = lock->until_ns != 0;
    if (current_token(lock) != lock->token) {
        lock->state = LOCK_FIRST; // mark the lost lock as not held, so that no release is sent
        if (lock->waits && !is_confirmed) {
            lock->token = 0; // the application never learned that it had the lock, so keep waiting
            poll_soon(lock->locks);
        } else {
            fail_request(lock, "lease");
        }
    } else if (is_confirmed && lock->until_ns <= now_ns) {
        fail_request(lock, "lease");
    } else if (until_ns > MAX(lock->until_ns, now_ns)) {
        confirm(lock, until_ns);
    }
}

// Renews locks for which the leader has acknowledged a keepalive. An acknowledgement proves only
// that the session is alive: after a network partition, another node may already hold the lock. So
// this member first applies the log up to the index in the acknowledgement, and then renews only
// the locks whose fencing token is unchanged.
static void count_keepalives(struct locks *l)
{
    while (l->oldest_ack.sent_ns != 0 && replica_applied(l->replica) >= l->oldest_ack.index) {
        struct lock_request *lock;
        int64_t sent_ns = l->oldest_ack.sent_ns;
        l->oldest_ack = l->newest_ack;
        l->newest_ack = (struct keepalive_ack){0};
        TAILQ_FOREACH(lock, &l->list, next)
        {
            if (lock->state == LOCK_GRANTED) {
                renew(lock, sent_ns);
            }
        }
    }
}

// Handles the leader's acknowledgement of a keepalive. The acknowledgement echoes the keepalive's
// send time in `ticket`, so several keepalives can be in flight without a record of each.
void locks_on_response(struct locks *l, const struct rpc_response *response)
{
    if (response->result != RAFT_ACCEPTED || response->ticket > (uint64_t)l->keepalive_sent_ns) {
        return;
    }
    l->is_acknowledged = true;
    *(l->oldest_ack.sent_ns == 0 ? &l->oldest_ack : &l->newest_ack) =
        (struct keepalive_ack){(int64_t)response->ticket, response->index};
    count_keepalives(l);
}

// Returns the keepalive interval: a third of the shortest TTL in this session, and at most one
// second. While the last keepalive is unacknowledged, the interval is four times shorter.
static int64_t interval_ns(const struct locks *l)
{
    int64_t ttl_ns = objects_shortest_ttl_ns(replica_objects(l->replica), l->calls->session);
    int64_t interval = MIN(NS_PER_S, ttl_ns / 3);
    return l->is_acknowledged ? interval : interval / 4;
}

// Sends a keepalive if one is due, and returns when the next is due.
static int64_t poll_keepalive(struct locks *l, int64_t now_ns)
{
    if (l->calls->session == 0) {
        return INT64_MAX;
    }
    if (l->is_keepalive_due || now_ns >= l->keepalive_sent_ns + interval_ns(l)) {
        l->keepalive_sent_ns = now_ns;
        l->is_keepalive_due = l->is_acknowledged = false;
        leader_rpc_send(l->rpc, &(struct rpc_request){.type = RPC_KEEPALIVE,
                                                      .ticket = (uint64_t)now_ns,
                                                      .id = l->calls->session});
    }
    return l->keepalive_sent_ns + interval_ns(l);
}

// --- Polling -------------------------------------------------------------------------------------

static int64_t due_ns(const struct lock_request *lock)
{
    return !is_live(lock) ? INT64_MAX : lock->until_ns != 0 ? lock->until_ns : lock->deadline_ns;
}

static const char *expiry_reason(const struct lock_request *lock)
{
    if (lock->until_ns != 0) {
        return "lease";
    }
    return raft_leader(replica_raft(lock->locks->replica)) != 0 ? "timeout" : "no-leader";
}

// Returns whether a try-lock request (one that does not wait) must fail without asking the cluster:
// the lock is held, and another request of this node is ahead in the queue. A cancelled request
// ahead of it does not count.
static bool is_refused_locally(const struct lock_request *lock)
{
    return lock->state == LOCK_QUEUED && !lock->waits && current_token(lock) != 0 &&
           locks_find_first(lock->locks, name_of(lock)) != lock;
}

static bool may_take(const struct lock_request *lock)
{
    return lock->state == LOCK_FIRST &&
           (lock->blocking_token == 0 || lock->blocking_token != current_token(lock));
}

static void poll_request(struct lock_request *lock, int64_t now_ns)
{
    if (due_ns(lock) <= now_ns) {
        fail_request(lock, expiry_reason(lock));
    } else if (is_refused_locally(lock)) {
        fail_request(lock, "held");
    } else if (may_take(lock) && !submit_take(lock)) {
        fail_request(lock, "busy");
    }
}

// Handles timeouts, sends keepalives and frees finished requests. Timeouts come first, so that the
// application learns of an expired lock before anything else happens.
void locks_poll(struct locks *l, int64_t now_ns)
{
    struct lock_request *lock;
    TAILQ_FOREACH(lock, &l->list, next)
    {
        poll_request(lock, now_ns);
    }
    count_keepalives(l);
    int64_t next_ns = poll_keepalive(l, now_ns);
    free_requests(l, true);
    TAILQ_FOREACH(lock, &l->list, next)
    {
        next_ns = MIN(next_ns, due_ns(lock));
    }
    replica_schedule_poll(l->replica, next_ns);
}
