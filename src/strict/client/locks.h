// SPDX-License-Identifier: MIT
// The client side of distributed locks. By its own clock, a holder may act for 0.9 TTL after
// sending the last keepalive that the leader acknowledged. The cluster waits a full TTL after that
// keepalive arrived.
#ifndef STRICT_LOCKS_H
#define STRICT_LOCKS_H

#include "calls.h"
#include "leader_rpc.h"

enum { LOCKS_MAX = 1000 };

// The holder may act until `until_ns`. 0: the lock was lost or not acquired, for `reason`.
typedef void lock_fn(void *context, const char *name, int64_t until_ns, uint64_t token,
                     const char *reason);

struct hold;

struct locks {
    struct member *member;
    struct asks *asks;
    struct caller *caller;
    struct hold *list[LOCKS_MAX];
    uint32_t count;
    uint64_t ticket;
    int64_t signed_ns; // when the last keepalive was sent
    bool is_confirmed; // the leader has acknowledged that keepalive
    bool is_counted;   // that keepalive has extended the locks
    uint64_t index;    // the leader's applied index in the acknowledgement
    bool is_sign_due;  // a lock was just granted: send a keepalive now
    lock_fn *on_news;  // an observer of all locks; may be NULL
    void *news_context;
};

void locks_init(struct locks *locks, struct member *member, struct asks *asks,
                struct caller *caller);
// Sets an observer that sees each lock's acquisition, renewal and end before the lock's own
// callback does. Failed requests are not reported. The observer may acquire and release locks.
void locks_tell(struct locks *locks, lock_fn *on_news, void *context);
// Reports all locks as lost, with reason "stop", and frees them.
void locks_free(struct locks *locks);

// Requests a lock, or with `waits` queues for it. Returns false if this node already holds or has
// requested the lock, the name is invalid, LOCKS_MAX is reached, or memory runs out.
bool locks_take(struct locks *locks, const char *name, int64_t ttl_ns, bool waits, lock_fn *on_lock,
                void *context);
bool locks_release(struct locks *locks, const char *name);           // false: no such request
int64_t locks_until_ns(const struct locks *locks, const char *name); // 0: not held

void locks_reply(struct locks *locks, const struct reply *reply);
void locks_round(struct locks *locks, int64_t now_ns);

#endif
