// SPDX-License-Identifier: MIT
// The client side of distributed locks. A holder may use a lock for 90% of its TTL, measured on its
// own clock from when it sent the last keepalive that the leader acknowledged. The cluster frees
// the lock only a full TTL after that keepalive arrived.
//
// The cluster grants a lock to a node's session, not to a single request. Several requests of one
// node for the same lock therefore queue here, and only the first is sent to the cluster. Each
// request gets its own fencing token, and other nodes that wait are served before this node's next
// request.
#ifndef STRICT_CLIENT_LOCKS_H
#define STRICT_CLIENT_LOCKS_H

#include "calls.h"
#include "leader_rpc.h"

enum { LOCKS_MAX = 1000 };

// Callback for a lock's state: the application may use the lock until `until_ns`. If that is 0, the
// lock was lost or not acquired, and `reason` says why.
typedef void lock_fn(void *context, const char *name, int64_t until_ns, uint64_t token,
                     const char *reason);

struct lock_options {
    const char *name;
    int64_t ttl_ns;
    int64_t timeout_ns; // the longest wait for the lock; 0: no timeout
    bool waits;         // if the lock is taken, wait for it instead of failing at once
    lock_fn *on_lock;
    void *context;
};

struct lock_request;

// A keepalive that the leader has acknowledged.
struct keepalive_ack {
    int64_t sent_ns; // when the keepalive was sent; 0: no acknowledgement is stored here
    uint64_t index;  // the leader's last applied log index when it acknowledged the keepalive
};

struct locks {
    struct replica *replica;
    struct leader_rpc *rpc;
    struct calls *calls;
    TAILQ_HEAD(, lock_request) list; // this node's lock requests, in the order of arrival
    uint32_t count;                  // number of requests that have not ended
    int64_t keepalive_sent_ns;       // when the last keepalive was sent
    // A keepalive acknowledgement has arrived since the last keepalive was sent.
    bool is_acknowledged;
    // The oldest and the newest keepalive acknowledgement that have not renewed the locks yet. Each
    // must wait until this member has applied the log up to its `index`. Keeping only the newest
    // would not do: under constant load, this member might never catch up with it.
    struct keepalive_ack oldest_ack, newest_ack;
    bool is_keepalive_due; // a lock was just granted: send a keepalive now
    bool is_stopped;
    lock_fn *observer; // callback that sees the state changes of all locks; may be NULL
    void *observer_context;
};

void locks_init(struct locks *locks, struct replica *replica, struct leader_rpc *rpc,
                struct calls *calls);
// Sets a callback that watches all locks. It sees each acquisition, renewal and end before the
// lock's own callback does, but no failed requests. It may acquire and release locks.
void locks_set_observer(struct locks *locks, lock_fn *observer, void *context);
// Ends all requests with reason "stop", without releasing their locks, and refuses new requests.
// Returns whether any lock had been granted.
bool locks_stop(struct locks *locks);
// Calls locks_stop() and frees the requests. No callback of `calls` may run afterwards.
void locks_free(struct locks *locks);

bool locks_is_valid_name(const char *name);
// Adds a request, whose name must be valid. Returns false if LOCKS_MAX is reached, the locks are
// stopped, or memory runs out. The callback never runs from within this function.
bool locks_acquire(struct locks *locks, const struct lock_options *options);
// These functions return this node's first request for a lock, or the request made with `context`.
// NULL: none. The result is valid until the next call of another function of this header.
struct lock_request *locks_find_first(const struct locks *locks, const char *name);
struct lock_request *locks_find(const struct locks *locks, const char *name, const void *context);
// Releases the lock or abandons the request. Its callback does not run again.
void locks_release(struct lock_request *lock);
// Returns the time until which the lock may be used; 0 if the lock is not held or `lock` is NULL.
int64_t locks_until_ns(const struct lock_request *lock);

void locks_on_response(struct locks *locks, const struct rpc_response *response);
void locks_poll(struct locks *locks, int64_t now_ns);

#endif
