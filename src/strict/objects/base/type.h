// SPDX-License-Identifier: MIT
// The interface that each object type implements, and the call context that its operations
// receive.
#ifndef OBJECTS_BASE_TYPE_H
#define OBJECTS_BASE_TYPE_H

#include "objects_state.h"

struct call_options {
    uint32_t ttl_ms; // the "ttl" option in milliseconds; 0: not specified
    bool is_for_session, waits;
};

struct argument {
    struct span item;
    struct span content; // the contents of a string, array or map
    int64_t number;      // an integer, a boolean, or the element count of an array or map
    struct call_options options;
};

struct call {
    struct objects *objects;
    // the target of the call; a temporary empty object if a read names a missing one
    struct object *object;
    struct session *session; // the caller's session; NULL for a read without a session
    uint64_t number;
    // True if the call names a new object although the limit on objects or memory is reached. The
    // object is then only temporary: the call must leave it empty, so that it is deleted
    // afterwards.
    bool is_over_limit;
    uint32_t count; // number of arguments that the caller gave
    // The decoded arguments (at most OBJECTS_ARGUMENTS_MAX). If the operation's last argument was
    // given several times, this array holds only its last value.
    struct argument *arguments;
    // For an operation whose last argument may be repeated: all values given for that argument, as
    // consecutive CBOR items.
    struct span rest;
    uint32_t rest_count;
};

// Executes an operation. Returns a result code and writes the response value to objects->reply.
typedef int call_fn(struct call *call);

struct operation {
    struct objects_operation spec;
    call_fn *run;
};

struct object_type {
    const char *name;
    const struct operation *operations;
    uint32_t count;
    // Returns whether the object is empty. An empty object without waiters is deleted, and is
    // indistinguishable from a missing object.
    bool (*is_empty)(const struct object *object);
    // Frees the object's contents and ends its leases.
    void (*clear)(struct objects *objects, struct object *object);
    // Snapshot support. write() encodes the record at the cursor *at, initially 0, and advances the
    // cursor; false means no more records. load() decodes record number `nth`, counted from 0;
    // false means an invalid record.
    bool (*write)(const struct object *object, uint32_t *at, struct buffer *record);
    bool (*load)(struct objects *objects, struct object *object, uint32_t nth, struct span record);
    // Returns whether calls must wait on the object now; NULL if this type never blocks.
    bool (*can_block)(const struct object *object);
    // find_ttl() returns the lease of a key or of the whole object, or NULL. on_ttl_expired()
    // handles the expiry of that lease.
    struct ttl *(*find_ttl)(struct object *object, struct span key);
    void (*on_ttl_expired)(struct objects *objects, struct ttl *ttl);
};

// Returns whether `more` additional bytes fit within the memory limit.
static inline bool has_memory(const struct objects *objects, size_t more)
{
    return objects->bytes + more <=
           (objects->limit != 0 ? objects->limit : objects->config.bytes_max);
}

// Returns whether the call may add `more` bytes to its object.
static inline bool call_may_grow(const struct call *call, size_t more)
{
    return !call->is_over_limit && (more == 0 || has_memory(call->objects, more));
}

// Returns whether a write may proceed even if memory is full, because it frees at least as many
// bytes as it adds. Always false until a log entry has set the memory limit.
static inline bool call_is_overwrite(const struct call *call, size_t added, size_t removed)
{
    return call->objects->limit != 0 && !call->is_over_limit && added <= removed;
}

// Updates the memory accounting: `added` bytes were added to the object and `removed` bytes
// removed.
static inline void account_bytes(struct objects *objects, struct object *object, size_t added,
                                 size_t removed)
{
    object->bytes += added - removed;
    objects->bytes += added - removed;
}

#endif
