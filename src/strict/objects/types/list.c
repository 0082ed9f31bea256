// SPDX-License-Identifier: MIT
// The list type: a sequence of values addressed by position.
#include "strict/objects/base/canonical.h"
#include "strict/objects/base/registry.h"
#include "strict/objects/base/reply.h"
#include "types.h"

// VALUE_COST: the overhead in bytes that each value counts against the memory limit. SORT_MAX: the
// most values that `sort` accepts, because every member pauses while it sorts (10 to 40 ms at this
// limit).
enum { VALUE_COST = 32, SORT_MAX = 65536 };

static size_t cost_of(struct span values, uint32_t count)
{
    return values.len + (size_t)count * VALUE_COST;
}

static void insert(struct objects *objects, struct object *list, uint32_t position,
                   struct span value)
{
    deque_insert(&objects->allocator, &list->deque, position, value);
    account_bytes(objects, list, cost_of(value, 1), 0);
}

static void remove_at(struct objects *objects, struct object *list, uint32_t position)
{
    account_bytes(objects, list, 0, cost_of(cell_value(deque_at(&list->deque, position)), 1));
    deque_remove(&objects->allocator, &list->deque, position);
}

// Converts the position argument, which may be negative, to an index. Returns false if out of
// range.
static bool find_position(const struct call *call, uint32_t *position)
{
    int64_t index = call->arguments[0].number, end = call->object->deque.count;
    index += index < 0 ? end : 0;
    *position = (uint32_t)index;
    return index >= 0 && index < end;
}

static void reply_at(struct call *call, uint32_t position)
{
    reply_value(call, cell_value(deque_at(&call->object->deque, position)));
}

// --- Read operations ---------------------------------------------------------------------------

static int get(struct call *call)
{
    uint32_t position;
    if (!find_position(call, &position)) {
        return OBJECTS_NONE;
    }
    reply_at(call, position);
    return OBJECTS_DONE;
}

static int size(struct call *call)
{
    reply_number(call, call->object->deque.count);
    return OBJECTS_DONE;
}

static int all(struct call *call)
{
    struct page page = reply_page(call, call->object->deque.count);
    reply_array(call, page.count);
    for (uint32_t i = 0; i < page.count; i++) {
        if (!reply_value(call, cell_value(deque_at(&call->object->deque, page.from + i)))) {
            return reply_too_large(call, i);
        }
    }
    return OBJECTS_DONE;
}

// Returns the index of the first value at or after `position` that equals the first argument, or
// the list's length if no value matches.
static uint32_t find_value(const struct call *call, uint32_t position)
{
    const struct deque *deque = &call->object->deque;
    while (position < deque->count &&
           !span_equal(cell_value(deque_at(deque, position)), call->arguments[0].item)) {
        position++;
    }
    return position;
}

static int find(struct call *call)
{
    uint32_t position = find_value(call, 0);
    if (position == call->object->deque.count) {
        return OBJECTS_NONE;
    }
    reply_number(call, position);
    return OBJECTS_DONE;
}

static int count(struct call *call)
{
    int64_t found = 0;
    for (uint32_t i = find_value(call, 0); i < call->object->deque.count;
         i = find_value(call, i + 1)) {
        found++;
    }
    reply_number(call, found);
    return OBJECTS_DONE;
}

// --- Write operations --------------------------------------------------------------------------

static int push_values(struct call *call)
{
    for (uint32_t i = 0; i < call->rest_count; i++) {
        insert(call->objects, call->object, call->object->deque.count, canonical_next(&call->rest));
    }
    return size(call);
}

static int push(struct call *call)
{
    if (!call_may_grow(call, cost_of(call->rest, call->rest_count))) {
        return OBJECTS_FULL;
    }
    return push_values(call);
}

static void clear(struct objects *objects, struct object *list)
{
    for (uint32_t i = 0; i < list->deque.count; i++) {
        account_bytes(objects, list, 0, cost_of(cell_value(deque_at(&list->deque, i)), 1));
    }
    deque_clear(&objects->allocator, &list->deque);
}

static int put_all(struct call *call)
{
    const struct argument *given = &call->arguments[0];
    call->rest = given->content;
    call->rest_count = (uint32_t)given->number;
    size_t cost = cost_of(call->rest, call->rest_count);
    if (!call_may_grow(call, cost) &&
        !call_is_overwrite(call, cost, registry_content_bytes(call->object))) {
        return OBJECTS_FULL;
    }
    clear(call->objects, call->object);
    return push_values(call);
}

static int set(struct call *call)
{
    uint32_t position;
    struct span value = call->arguments[1].item;
    if (!find_position(call, &position)) {
        return OBJECTS_NONE;
    }
    union cell *cell = deque_at(&call->object->deque, position);
    if (!call_may_grow(call, cost_of(value, 1)) && !call_is_overwrite(call, value.len, cell->len)) {
        return OBJECTS_FULL;
    }
    account_bytes(call->objects, call->object, value.len, cell->len);
    cell_free(&call->objects->allocator, cell);
    *cell = cell_new(&call->objects->allocator, value);
    return OBJECTS_DONE;
}

static int insert_at(struct call *call)
{
    uint32_t position, end = call->object->deque.count;
    if (call->arguments[0].number == end) {
        position = end;
    } else if (!find_position(call, &position)) {
        return OBJECTS_NONE;
    }
    if (!call_may_grow(call, cost_of(call->arguments[1].item, 1))) {
        return OBJECTS_FULL;
    }
    insert(call->objects, call->object, position, call->arguments[1].item);
    return OBJECTS_DONE;
}

static int remove_value(struct call *call)
{
    uint32_t position = find_value(call, 0);
    if (position == call->object->deque.count) {
        return OBJECTS_NONE;
    }
    remove_at(call->objects, call->object, position);
    return OBJECTS_DONE;
}

static int pop(struct call *call)
{
    uint32_t position;
    if (call->count == 0) {
        call->arguments[0].number = -1;
    }
    if (!find_position(call, &position)) {
        return OBJECTS_NONE;
    }
    reply_at(call, position);
    remove_at(call->objects, call->object, position);
    return OBJECTS_DONE;
}

static int sort(struct call *call)
{
    if (call->object->deque.count > SORT_MAX) {
        return OBJECTS_FULL;
    }
    deque_sort(&call->objects->allocator, &call->object->deque,
               call->count > 0 && call->arguments[0].number != 0);
    return OBJECTS_DONE;
}

static const struct operation operations[] = {
    {{"list", "get", .reads = true, .least = 1, .count = 1, .arguments = {OBJECTS_POSITION},
      .what = "Returns the value at a position: 0 is the first, -1 the last."},
     get},
    {{"list", "size", .reads = true, .what = "Returns the number of values."}, size},
    {{"list", "all", .reads = true, .count = 2, .arguments = {OBJECTS_FROM, OBJECTS_COUNT},
      .what = "Returns up to COUNT values from FROM, by default all. If they exceed the response "
              "size: `full` with the number that fit."},
     all},
    {{"list", "find", .reads = true, .least = 1, .count = 1, .arguments = {OBJECTS_VALUE},
      .what = "Returns the position of the first equal value."},
     find},
    {{"list", "count", .reads = true, .least = 1, .count = 1, .arguments = {OBJECTS_VALUE},
      .what = "Returns the number of equal values."},
     count},
    {{"list", "put-all", .least = 1, .count = 1, .arguments = {OBJECTS_LIST},
      .what = "Replaces all values and returns the new size."},
     put_all},
    {{"list", "set", .least = 2, .count = 2, .arguments = {OBJECTS_POSITION, OBJECTS_VALUE},
      .what = "Replaces the value at a position."},
     set},
    {{"list", "push", .is_variadic = true, .least = 1, .count = 1, .arguments = {OBJECTS_VALUE},
      .what = "Appends values and returns the new size."},
     push},
    {{"list", "insert", .least = 2, .count = 2, .arguments = {OBJECTS_POSITION, OBJECTS_VALUE},
      .what = "Inserts a value before the position; a position equal to the size appends."},
     insert_at},
    {{"list", "remove", .least = 1, .count = 1, .arguments = {OBJECTS_VALUE},
      .what = "Removes the first equal value."},
     remove_value},
    {{"list", "pop", .count = 1, .arguments = {OBJECTS_POSITION},
      .what = "Removes and returns the value at a position, by default the last."},
     pop},
    {{"list", "sort", .count = 1, .arguments = {OBJECTS_BOOL},
      .what = "Sorts in the order null, false, true, numbers, strings, others, or in reverse with "
              "`true`; `full` above 65,536 values."},
     sort},
};

// --- Type callbacks ----------------------------------------------------------------------------

static bool is_empty(const struct object *list)
{
    return list->deque.count == 0;
}

static bool write(const struct object *list, uint32_t *at, struct buffer *record)
{
    if (*at == list->deque.count) {
        return false;
    }
    bytes_add(record, cell_value(deque_at(&list->deque, (*at)++)));
    return true;
}

static bool load(struct objects *objects, struct object *list, uint32_t nth, struct span record)
{
    struct span value;
    if (!canonical_take(&record, &value) || record.len > 0) {
        return false;
    }
    insert(objects, list, nth, value);
    return true;
}

const struct object_type type_list = {
    .name = "list",
    .operations = operations,
    .count = sizeof operations / sizeof *operations,
    .is_empty = is_empty,
    .clear = clear,
    .write = write,
    .load = load,
};
