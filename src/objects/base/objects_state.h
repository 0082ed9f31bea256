// SPDX-License-Identifier: MIT
// The data structures of the state machine. Each part is managed by the source file of that name.
#ifndef OBJECTS_BASE_OBJECTS_STATE_H
#define OBJECTS_BASE_OBJECTS_STATE_H

#include "deque.h"
#include "objects/objects.h"
#include "ordered_map.h"
#include "snapshot.h"
#include "ttl.h"

// --- Sessions ----------------------------------------------------------------------------------

struct cached_response {
    union cell value;
    uint64_t index;
    int result; // an enum objects_result, or CACHED_READ
};

// Marks a read-only call. Its response is not cached; a retry executes the read again.
enum { CACHED_READ = -1 };

// The final response of a blocked call that completed after `confirmed` had passed its number.
struct late_response {
    uint64_t number;
    struct cached_response cached;
};

struct session {
    struct snapshot_part part;
    uint64_t id, nonce;
    uint64_t last, confirmed; // numbers of the last executed and the last acknowledged call
    struct cached_response
        *cached; // cached responses after `confirmed`, indexed by number modulo `capacity`
    uint32_t capacity;
    size_t bytes; // total size of the cached response values
    struct late_response *late;
    uint32_t late_count, late_capacity;
    uint32_t waiting; // number of blocked calls
    struct keepalive keepalive;
    struct ttl ttl, wait_ttl; // `lines`: TTL of the blocked calls; active only if there are any
    char node[];              // NUL-terminated
};

struct sessions {
    struct session **list; // sorted by id
    uint32_t count, capacity;
};

// --- Objects -----------------------------------------------------------------------------------

struct waiter {
    uint64_t session, number;
    uint32_t ttl_ms; // the TTL requested for a lock
};

struct object {
    struct snapshot_part part;
    const struct object_type *type;
    struct object *next;          // hash chain
    struct object *older, *newer; // list in creation order
    size_t bytes;                 // this object's share of objects.bytes
    struct waiter *waiters;       // wait queue, oldest first
    uint32_t waiting, waiters_capacity;
    uint32_t limit; // maximum length of a queue; 0: unlimited
    union {
        int64_t number;         // counter
        struct deque deque;     // list, queue
        struct ordered_map map; // dict, set
        struct ttl ttl;         // lock: the holder's lease; token 0 means free
        struct {
            const struct objects_custom_ops *ops;
            void *custom;
            bool *has_save_failed; // the flag in struct objects
            size_t custom_bytes;   // last result of ops->bytes()
        };
    };
    uint32_t len;
    char name[]; // NUL-terminated
};

struct registry {
    struct object **buckets;
    uint32_t capacity, count;
    struct object *oldest, *newest;
};

struct objects {
    struct objects_config config;
    struct allocator allocator;
    size_t bytes; // memory accounted to all objects and cached responses
    size_t limit; // the memory limit from the log; 0: config.bytes_max and the rules of 0.2.0 apply
    bool has_save_failed;
    uint64_t index;
    uint32_t version;
    struct sessions sessions;
    struct registry registry;
    struct ttl_heap ttls;
    struct snapshot snapshot;
    struct buffer reply;   // the response to the current call
    struct buffer request; // scratch buffer, mainly for the request of objects_peek()
    struct loading *loading;
};

#endif
