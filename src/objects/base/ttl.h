// SPDX-License-Identifier: MIT
// Leases (TTLs) of locks, dict entries and sessions. Expiry times are local to the leader and are
// not replicated. The leader proposes an expiry command, and applying that command ends the lease
// on all members.
#ifndef OBJECTS_BASE_TTL_H
#define OBJECTS_BASE_TTL_H

#include "bytes.h"

struct object;

// A session's keepalive state: the time of the last keepalive, and the object leases bound to the
// session.
struct keepalive {
    int64_t at_ns;
    uint32_t expiring_count; // number of the session's leases whose expiry has been proposed
    struct ttl *first;
    uint32_t shortest_ms; // the shortest TTL since the list was last empty; 0: none
};

struct ttl {
    struct object *object;       // NULL: the lease belongs to the session itself
    uint32_t position;           // position of the dict entry
    uint32_t ttl_ms;             // 0: the lease ends only with the session
    uint64_t session;            // the owning session, whose keepalives renew the lease; 0: none
    uint64_t token;              // log index at which the lease started; 0: no lease
    struct keepalive *keepalive; // keepalive state of `session`
    // The remaining fields are local to this member and are not replicated.
    struct ttl *next, **link; // list of the session's leases
    uint32_t at;              // heap position + 1; 0: not in the heap
    bool is_expiring;         // expiry was proposed, and is proposed again at due_ns
    int64_t since_ns, due_ns; // start time, and a lower bound of the expiry time
};

struct ttl_heap {
    const struct allocator *allocator;
    struct ttl **heap; // min-heap ordered by due_ns
    uint32_t count, capacity;
    int64_t now_ns; // latest time given to ttl_set_time()
    uint64_t term;  // the last term in which this member was leader
    bool is_leader;
};

// Starts a lease at the current time. The caller must have set the fields up to `signs`.
void ttl_begin(struct ttl_heap *ttls, struct ttl *ttl);
void ttl_end(struct ttl_heap *ttls, struct ttl *ttl); // unlinks and zeroes the lease

void ttl_set_time(struct ttl_heap *ttls, int64_t now_ns);
// Restarts all leases, except those whose expiry this member has proposed in the same term.
void ttl_restart_all(struct ttl_heap *ttls, uint64_t term);
struct ttl *ttl_first(struct ttl_heap *ttls); // the next lease to expire, or NULL
// Marks an expired lease as proposed for removal. Keepalives no longer renew the lease, and the
// proposal is not repeated before `retry_ns`.
void ttl_mark_expiring(struct ttl_heap *ttls, struct ttl *ttl, int64_t retry_ns);

#endif
