// SPDX-License-Identifier: MIT
// Leases (TTLs) of locks, dict entries and sessions. Expiry times are local to the leader and are
// not replicated. The leader proposes an expiry command, and applying that command ends the lease
// on all members.
#ifndef OBJECTS_LEASE_H
#define OBJECTS_LEASE_H

#include "bytes.h"

struct object;

// A session's keepalive state: the time of the last keepalive, and the object leases bound to the
// session.
struct signs {
    int64_t at_ns;
    uint32_t ending; // number of the session's leases whose expiry has been proposed
    struct lease *first;
};

struct lease {
    struct object *object; // NULL: the lease belongs to the session itself
    uint32_t place;        // position of the dict entry
    uint32_t ttl_ms;       // 0: the lease ends only with the session
    uint64_t session;      // the owning session, whose keepalives renew the lease; 0: none
    uint64_t token;        // log index at which the lease started; 0: no lease
    struct signs *signs;   // keepalive state of `session`
    // The remaining fields are local to this member and are not replicated.
    struct lease *next, **link; // list of the session's leases
    uint32_t at;                // heap position + 1; 0: not in the heap
    bool is_ending;             // expiry was proposed, and is proposed again at due_ns
    int64_t since_ns, due_ns;   // start time, and a lower bound of the expiry time
};

struct leases {
    const struct memory *memory;
    struct lease **heap; // min-heap ordered by due_ns
    uint32_t count, room;
    int64_t now_ns; // latest time given to lease_set_time()
    uint64_t term;  // the last term in which this member was leader
    bool leads;
};

// Starts a lease at the current time. The caller must have set the fields up to `signs`.
void lease_begin(struct leases *leases, struct lease *lease);
void lease_end(struct leases *leases, struct lease *lease); // unlinks and zeroes the lease

void lease_set_time(struct leases *leases, int64_t now_ns);
// Restarts all leases, except those whose expiry this member has proposed in the same term.
void lease_begin_all(struct leases *leases, uint64_t term);
struct lease *lease_first(struct leases *leases); // the next lease to expire, or NULL
// Marks an expired lease as proposed for removal. Keepalives no longer renew the lease, and the
// proposal is not repeated before `again_ns`.
void lease_propose_end(struct leases *leases, struct lease *lease, int64_t again_ns);

#endif
