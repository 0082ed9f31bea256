// SPDX-License-Identifier: MIT
// The queue and priority queue types, which differ only in where a value is inserted. Blocked
// `take` calls receive new values at once, oldest call first, so a queue never has both values and
// blocked calls.
#include "strict/objects/base/canonical.h"
#include "strict/objects/base/reply.h"
#include "strict/objects/base/session.h"
#include "strict/objects/base/waiters.h"
#include "types.h"

#include "base/util/byte_order.h"

#include <string.h>

// VALUE_COST: the overhead in bytes that each value counts against the memory limit.
// PRIORITY_BYTES: the size of the priority that a priority queue stores in front of each value.
enum { VALUE_COST = 32, PRIORITY_BYTES = 8 };

static size_t cost_of(struct span values, uint32_t count)
{
    return values.len + (size_t)count * VALUE_COST;
}

static struct span value_at(const struct object *queue, uint32_t position)
{
    struct span value = cell_value(deque_at(&queue->deque, position));
    size_t before = queue->type == &type_pqueue ? PRIORITY_BYTES : 0;
    return (struct span){value.at + before, value.len - before};
}

static void insert(struct objects *objects, struct object *queue, uint32_t position,
                   struct span value)
{
    deque_insert(&objects->allocator, &queue->deque, position, value);
    account_bytes(objects, queue, cost_of(value, 1), 0);
}

static void take_first(struct objects *objects, struct object *queue)
{
    account_bytes(objects, queue, 0, cost_of(cell_value(deque_at(&queue->deque, 0)), 1));
    deque_remove(&objects->allocator, &queue->deque, 0);
}

// Delivers queued values to blocked `take` calls.
static void serve(struct objects *objects, struct object *queue)
{
    struct waiter next;
    while (queue->deque.count > 0 && waiters_dequeue(queue, &next)) {
        session_complete_blocked(objects, next.session, next.number, OBJECTS_DONE,
                                 value_at(queue, 0));
        take_first(objects, queue);
    }
}

// --- Operations --------------------------------------------------------------------------------

static int size(struct call *call)
{
    reply_number(call, call->object->deque.count);
    return OBJECTS_DONE;
}

static int waiting(struct call *call)
{
    reply_number(call, call->object->waiting);
    return OBJECTS_DONE;
}

static int first(struct call *call)
{
    if (call->object->deque.count == 0) {
        return OBJECTS_NONE;
    }
    reply_value(call, value_at(call->object, 0));
    return OBJECTS_DONE;
}

static int all(struct call *call)
{
    struct page page = reply_page(call, call->object->deque.count);
    reply_array(call, page.count);
    for (uint32_t i = 0; i < page.count; i++) {
        if (!reply_value(call, value_at(call->object, page.from + i))) {
            return reply_too_large(call, i);
        }
    }
    return OBJECTS_DONE;
}

static bool has_capacity(const struct call *call, struct span values, uint32_t count)
{
    const struct object *queue = call->object;
    return (queue->limit == 0 || (uint64_t)queue->deque.count + count <= queue->limit) &&
           call_may_grow(call, cost_of(values, count) + count * (size_t)PRIORITY_BYTES);
}

static int put(struct call *call)
{
    if (!has_capacity(call, call->rest, call->rest_count)) {
        return OBJECTS_FULL;
    }
    for (uint32_t i = 0; i < call->rest_count; i++) {
        insert(call->objects, call->object, call->object->deque.count, canonical_next(&call->rest));
    }
    serve(call->objects, call->object);
    return OBJECTS_DONE;
}

// Finds by binary search where to insert a value into the priority queue: after all values with the
// same or a lower priority number.
static uint32_t position_for(const struct deque *deque, const uint8_t priority[PRIORITY_BYTES])
{
    uint32_t low = 0, high = deque->count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (memcmp(cell_value(deque_at(deque, middle)).at, priority, PRIORITY_BYTES) <= 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

// The priority is stored big-endian with the sign bit flipped, so that memcmp() gives numeric
// order.
static int put_by_priority(struct call *call)
{
    struct span value = call->arguments[1].item;
    uint64_t priority = (uint64_t)call->arguments[0].number ^ UINT64_C(1) << 63;
    if (!has_capacity(call, value, 1)) {
        return OBJECTS_FULL;
    }
    struct buffer *request = &call->objects->request;
    request->len = 0;
    uint8_t *bytes = bytes_extend(request, PRIORITY_BYTES + value.len);
    be_store(bytes, priority, PRIORITY_BYTES);
    memcpy(bytes + PRIORITY_BYTES, value.at, value.len);
    insert(call->objects, call->object, position_for(&call->object->deque, bytes),
           (struct span){bytes, request->len});
    serve(call->objects, call->object);
    return OBJECTS_DONE;
}

static int take(struct call *call)
{
    if (first(call) == OBJECTS_DONE) {
        take_first(call->objects, call->object);
        return OBJECTS_DONE;
    }
    if (call->count == 0 || !call->arguments[0].options.waits) {
        return OBJECTS_NONE;
    }
    const struct waiter waiter = {.session = call->session->id, .number = call->number};
    return call_may_grow(call, 0) &&
                   waiters_add(call->objects, call->object, call->session, &waiter)
               ? OBJECTS_WAITING
               : OBJECTS_FULL;
}

static int withdraw(struct call *call)
{
    return waiters_withdraw(call->objects, call->object, call->session->id,
                            (uint64_t)call->arguments[0].number);
}

static int limit(struct call *call)
{
    if (call->arguments[0].number > UINT32_MAX) {
        return OBJECTS_BAD;
    }
    if (!call_may_grow(call, 0)) {
        return OBJECTS_FULL;
    }
    call->object->limit = (uint32_t)call->arguments[0].number;
    return OBJECTS_DONE;
}

static void clear(struct objects *objects, struct object *queue)
{
    while (queue->deque.count > 0) {
        take_first(objects, queue);
    }
    deque_clear(&objects->allocator, &queue->deque);
}

static int clear_all(struct call *call)
{
    clear(call->objects, call->object);
    return OBJECTS_DONE;
}

#define ROWS(type)                                                                                \
    {{type, "size", .reads = true, .what = "Returns the number of values."}, size},               \
        {{type, "waiting", .reads = true, .what = "Returns the number of waiting `take` calls."}, \
         waiting},                                                                                \
        {{type, "first", .reads = true, .what = "Returns the first value without removing it."},  \
         first},                                                                                  \
        {{type, "all", .reads = true, .count = 2, .arguments = {OBJECTS_FROM, OBJECTS_COUNT},     \
          .what = "Returns values in queue order; `full` as for a list's `all`."},                \
         all},                                                                                    \
        {{type, "take", .count = 1, .arguments = {OBJECTS_TAKE_WAIT},                             \
          .what =                                                                                 \
              "Removes and returns the first value. If empty: `none`, or blocks with `wait`."},   \
         take},                                                                                   \
        {{type, "withdraw", .least = 1, .count = 1, .arguments = {OBJECTS_NUMBER},                \
          .what = "Cancels this session's waiting call NUMBER, which then returns `none`."},      \
         withdraw},                                                                               \
        {{type, "limit", .least = 1, .count = 1, .arguments = {OBJECTS_COUNT},                    \
          .what = "Limits the number of values; 0 removes the limit."},                           \
         limit},                                                                                  \
    {                                                                                             \
        {type, "clear", .what = "Removes all values."}, clear_all                                 \
    }

static const struct operation queue_operations[] = {
    {{"queue", "put", .is_variadic = true, .least = 1, .count = 1, .arguments = {OBJECTS_VALUE},
      .what = "Appends values; `full` unless all of them fit."},
     put},
    ROWS("queue"),
};

static const struct operation pqueue_operations[] = {
    {{"pqueue", "put", .least = 2, .count = 2, .arguments = {OBJECTS_PRIORITY, OBJECTS_VALUE},
      .what = "Inserts a value after all with the same or a lower priority number; `full` at the "
              "limit."},
     put_by_priority},
    ROWS("pqueue"),
};

// --- Type callbacks ----------------------------------------------------------------------------

static bool is_empty(const struct object *queue)
{
    return queue->deque.count == 0 && queue->limit == 0;
}

static bool can_block(const struct object *queue)
{
    return queue->deque.count == 0;
}

// Encodes the queue's next snapshot record. The first record holds the length limit, and each
// further record holds one value.
static bool write(const struct object *queue, uint32_t *at, struct buffer *record)
{
    if (*at > queue->deque.count) {
        return false;
    }
    if (*at == 0) {
        bytes_add_varint(record, queue->limit);
    } else {
        bytes_add(record, cell_value(deque_at(&queue->deque, *at - 1)));
    }
    (*at)++;
    return true;
}

static bool load_limit(struct object *queue, struct span record)
{
    uint64_t number;
    if (!span_take_varint(&record, &number) || number > UINT32_MAX || record.len > 0) {
        return false;
    }
    queue->limit = (uint32_t)number;
    return true;
}

static bool load(struct objects *objects, struct object *queue, uint32_t nth, struct span record)
{
    struct span value = record, priority;
    bool has_priority = queue->type == &type_pqueue;
    if (nth == 0) {
        return load_limit(queue, record);
    }
    if ((has_priority && !span_take(&value, PRIORITY_BYTES, &priority)) ||
        !canonical_take(&value, &(struct span){0}) || value.len > 0 ||
        (has_priority && position_for(&queue->deque, priority.at) != nth - 1)) {
        return false;
    }
    insert(objects, queue, nth - 1, record);
    return true;
}

const struct object_type type_queue = {
    .name = "queue",
    .operations = queue_operations,
    .count = sizeof queue_operations / sizeof *queue_operations,
    .is_empty = is_empty,
    .clear = clear,
    .write = write,
    .load = load,
    .can_block = can_block,
};

const struct object_type type_pqueue = {
    .name = "pqueue",
    .operations = pqueue_operations,
    .count = sizeof pqueue_operations / sizeof *pqueue_operations,
    .is_empty = is_empty,
    .clear = clear,
    .write = write,
    .load = load,
    .can_block = can_block,
};
