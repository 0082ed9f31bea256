// SPDX-License-Identifier: MIT
// Leases (TTLs) of locks, dict entries and sessions. Expiry times are local to the leader and are
// not replicated. The leader proposes an expiry command, and applying that command ends the lease
// on all members.
#ifndef OBJECTS_BASE_TTL_H
#define OBJECTS_BASE_TTL_H

#include "bytes.h"

struct object;

// A session's keepalive state: the time of its last keepalive, and the leases (of locks and dict
// entries) that its keepalives renew.
struct keepalive {
    int64_t at_ns;
    // Number of the session's leases whose expiry the leader has proposed to the log.
    uint32_t expiring_count;
    struct ttl *first;
    // The shortest TTL of the session's leases, including leases that have since ended. Reset to 0
    // when the session has no lease left.
    uint32_t shortest_ms;
};

struct ttl {
    // The lock or dict that this lease belongs to; NULL for a timer of the session itself.
    struct object *object;
    uint32_t position; // for the lease of a dict entry: the entry's position in the dict
    uint32_t ttl_ms;   // the lease's duration; 0: the lease ends only with the session
    uint64_t session;  // the owning session, whose keepalives renew the lease; 0: none
    // identifies the lease by the log index at which it started; 0: no lease
    uint64_t token;
    struct keepalive *keepalive; // keepalive state of `session`
    // The remaining fields are local to this member and are not replicated.
    struct ttl *next, **link; // list of the session's leases
    uint32_t at;              // position + 1 in the heap of expiry times; 0: not in the heap
    // The leader has proposed this lease's expiry to the log, and will retry at `due_ns`.
    bool is_expiring;
    // When the lease started, and the earliest time at which it can expire.
    int64_t since_ns, due_ns;
};

struct ttl_heap {
    const struct allocator *allocator;
    struct ttl **heap; // all running leases, as a min-heap ordered by expiry time (`due_ns`)
    uint32_t count, capacity;
    int64_t now_ns; // the current time, as last given to ttl_set_time()
    uint64_t term;  // the last term in which this member was leader
    bool is_leader;
};

// Starts the countdown of a lease (TTL) from the current time. The caller must first fill in the
// fields of `ttl` from `object` up to and including `keepalive`.
void ttl_begin(struct ttl_heap *ttls, struct ttl *ttl);
void ttl_end(struct ttl_heap *ttls, struct ttl *ttl); // unlinks and zeroes the lease

void ttl_set_time(struct ttl_heap *ttls, int64_t now_ns);
// Restarts the timers of all leases when this member becomes leader. Leases whose expiry this
// member has already proposed in `term` are left alone.
void ttl_restart_all(struct ttl_heap *ttls, uint64_t term);
struct ttl *ttl_first(struct ttl_heap *ttls); // the next lease to expire, or NULL
// Records that the leader has proposed the log command that ends this expired lease. Keepalives no
// longer renew the lease, and the command is not proposed again before `retry_ns`.
void ttl_mark_expiring(struct ttl_heap *ttls, struct ttl *ttl, int64_t retry_ns);

#endif
