// SPDX-License-Identifier: MIT
// The data structures of the replicated state machine. session.c manages the sessions, registry.c
// the objects, and so on.
#ifndef OBJECTS_BASE_OBJECTS_STATE_H
#define OBJECTS_BASE_OBJECTS_STATE_H

#include "deque.h"
#include "ordered_map.h"
#include "snapshot.h"
#include "strict/objects/objects.h"
#include "ttl.h"

// --- Sessions ----------------------------------------------------------------------------------

struct cached_response {
    union cell value;
    uint64_t index;
    int result; // the call's result: an enum objects_result, or CACHED_READ
};

// A special `result` in the response cache: the call was read-only, so its response was not kept.
// If the client resends the call, the read is simply executed again.
enum { CACHED_READ = -1 };

// The cached final response to a call that waited for a lock or a queue value. Such a call first
// gets the response "waiting". Once the client acknowledges that, the call leaves the session's
// normal response cache, so the final response is kept in this struct instead.
struct late_response {
    uint64_t number;
    struct cached_response cached;
};

struct session {
    struct snapshot_part part;
    uint64_t id, nonce;
    uint64_t last, confirmed; // numbers of the last executed and the last acknowledged call
    // Responses that the client has not acknowledged, indexed by call number modulo `capacity`.
    struct cached_response *cached;
    uint32_t capacity;
    size_t bytes; // total size of the cached response values
    struct late_response *late;
    uint32_t late_count, late_capacity;
    uint32_t waiting; // number of blocked calls
    struct keepalive keepalive;
    // Timers that run while the client sends no keepalive: `ttl` ends the session, and `wait_ttl`
    // cancels the session's blocked calls.
    struct ttl ttl, wait_ttl;
    char node[]; // name of the node that owns the session; NUL-terminated
};

struct sessions {
    struct session **list; // all sessions, sorted by id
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
    struct object *next; // next object in the same hash bucket
    // Neighbours in the list of all objects, which is in creation order.
    struct object *older, *newer;
    size_t bytes;           // this object's share of the total memory usage, in bytes
    struct waiter *waiters; // the calls that are blocked on this object, oldest first
    uint32_t waiting, waiters_capacity;
    uint32_t limit; // maximum length of a queue; 0: unlimited
    union {
        int64_t number;         // the value of a counter
        struct deque deque;     // the values of a list or queue
        struct ordered_map map; // the entries of a dict or set
        struct ttl ttl; // the lease of a lock's holder; its token is 0 while the lock is free
        struct {
            const struct objects_custom_ops *ops;
            void *custom;
            // Points to objects.has_save_failed, which is set if saving this object fails.
            bool *has_save_failed;
            // Memory usage that the custom object last reported through ops->bytes().
            size_t custom_bytes;
        };
    };
    uint32_t len;
    char name[]; // the object's name; NUL-terminated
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
    // The memory limit in bytes, as set by a replicated command. While it is 0, the local
    // config.bytes_max applies, as in release 0.2.0.
    size_t limit;
    bool has_save_failed;
    uint64_t index;
    uint32_t version;
    struct sessions sessions;
    struct registry registry;
    struct ttl_heap ttls;
    struct snapshot snapshot;
    struct buffer reply;   // the response to the current call
    struct buffer request; // scratch buffer, mainly for the request of objects_peek()
    struct buffer former;  // the names of the objects before objects_install(), each with its NUL
    struct loading *loading;
};

#endif
