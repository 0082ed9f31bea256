// SPDX-License-Identifier: MIT
// The counter type: a signed 64-bit integer.
#include "strict/objects/base/reply.h"
#include "types.h"

static int get(struct call *call)
{
    reply_number(call, call->object->number);
    return OBJECTS_DONE;
}

static int set(struct call *call)
{
    if (!call_may_grow(call, 0)) {
        return OBJECTS_FULL;
    }
    call->object->number = call->arguments[0].number;
    return get(call);
}

static int add(struct call *call)
{
    int64_t *number = &call->object->number, more = call->arguments[0].number;
    if (!call_may_grow(call, 0)) {
        return OBJECTS_FULL;
    }
    if (more < 0 ? *number < INT64_MIN - more : *number > INT64_MAX - more) {
        get(call);
        return OBJECTS_FULL;
    }
    *number += more;
    return get(call);
}

static const struct operation operations[] = {
    {{"counter", "get", .reads = true, .what = "Returns the value, initially 0."}, get},
    {{"counter", "set", .least = 1, .count = 1, .arguments = {OBJECTS_NUMBER},
      .what = "Sets the value and returns it."},
     set},
    {{"counter", "add", .least = 1, .count = 1, .arguments = {OBJECTS_NUMBER},
      .what = "Adds a signed number and returns the sum; `full` on 64-bit overflow."},
     add},
};

static bool is_empty(const struct object *object)
{
    return object->number == 0;
}

static void clear(struct objects *objects, struct object *object)
{
    (void)objects;
    object->number = 0;
}

static bool write(const struct object *object, uint32_t *at, struct buffer *record)
{
    if ((*at)++ > 0) {
        return false;
    }
    bytes_add_varint(record, (uint64_t)object->number);
    return true;
}

static bool load(struct objects *objects, struct object *object, uint32_t nth, struct span record)
{
    (void)objects;
    uint64_t number;
    if (nth > 0 || !span_take_varint(&record, &number) || record.len > 0) {
        return false;
    }
    object->number = (int64_t)number;
    return true;
}

const struct object_type type_counter = {
    .name = "counter",
    .operations = operations,
    .count = sizeof operations / sizeof *operations,
    .is_empty = is_empty,
    .clear = clear,
    .write = write,
    .load = load,
};
