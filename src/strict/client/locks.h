// SPDX-License-Identifier: MIT
// The client side of distributed locks. By its own clock, a holder may act for 0.9 TTL after
// sending the last keepalive that the leader acknowledged. The cluster waits a full TTL after that
// keepalive arrived.
#ifndef STRICT_CLIENT_LOCKS_H
#define STRICT_CLIENT_LOCKS_H

#include "calls.h"
#include "leader_rpc.h"

enum { LOCKS_MAX = 1000 };

// The holder may act until `until_ns`. 0: the lock was lost or not acquired, for `reason`.
typedef void lock_fn(void *context, const char *name, int64_t until_ns, uint64_t token,
                     const char *reason);

struct lock_request;

struct locks {
    struct replica *replica;
    struct leader_rpc *rpc;
    struct calls *calls;
    struct lock_request *list[LOCKS_MAX];
    uint32_t count;
    uint64_t ticket;
    int64_t keepalive_sent_ns; // when the last keepalive was sent
    bool is_confirmed;         // the leader has acknowledged that keepalive
    bool is_counted;           // that keepalive has extended the locks
    uint64_t index;            // the leader's applied index in the acknowledgement
    bool is_keepalive_due;     // a lock was just granted: send a keepalive now
    lock_fn *observer;         // an observer of all locks; may be NULL
    void *observer_context;
};

void locks_init(struct locks *locks, struct replica *replica, struct leader_rpc *rpc,
                struct calls *calls);
// Sets an observer that sees each lock's acquisition, renewal and end before the lock's own
// callback does. Failed requests are not reported. The observer may acquire and release locks.
void locks_set_observer(struct locks *locks, lock_fn *observer, void *context);
// Reports all locks as lost, with reason "stop", and frees them.
void locks_free(struct locks *locks);

// Requests a lock, or with `waits` queues for it. Returns false if this node already holds or has
// requested the lock, the name is invalid, LOCKS_MAX is reached, or memory runs out.
bool locks_acquire(struct locks *locks, const char *name, int64_t ttl_ns, bool waits,
                   lock_fn *on_lock, void *context);
bool locks_release(struct locks *locks, const char *name);           // false: no such request
int64_t locks_until_ns(const struct locks *locks, const char *name); // 0: not held

void locks_on_response(struct locks *locks, const struct rpc_response *response);
void locks_poll(struct locks *locks, int64_t now_ns);

#endif
