// SPDX-License-Identifier: MIT
// The set type: distinct values in insertion order.
#include "strict/objects/base/canonical.h"
#include "strict/objects/base/registry.h"
#include "strict/objects/base/reply.h"
#include "types.h"

enum { VALUE_COST = 80 }; // overhead in bytes that each value counts against the memory limit

static size_t cost_of(struct span values, uint32_t count)
{
    return values.len + (size_t)count * VALUE_COST;
}

// Adds a value to the set. Returns false if the value was already present.
static bool add_value(struct objects *objects, struct object *set, struct span value)
{
    if (ordered_map_find(&set->map, value) != ORDERED_MAP_END) {
        return false;
    }
    ordered_map_add(&objects->allocator, &set->map, value);
    account_bytes(objects, set, cost_of(value, 1), 0);
    return true;
}

static void remove_at(struct objects *objects, struct object *set, uint32_t position)
{
    account_bytes(objects, set, 0, cost_of(cell_value(&set->map.entries[position].key), 1));
    ordered_map_remove(&objects->allocator, &set->map, position);
}

// --- Operations --------------------------------------------------------------------------------

static int has(struct call *call)
{
    reply_bool(call,
               ordered_map_find(&call->object->map, call->arguments[0].item) != ORDERED_MAP_END);
    return OBJECTS_DONE;
}

static int size(struct call *call)
{
    reply_number(call, call->object->map.count);
    return OBJECTS_DONE;
}

static int all(struct call *call)
{
    const struct ordered_map *map = &call->object->map;
    struct page page = reply_page(call, map->count);
    uint32_t position = ordered_map_skip(map, page.from);
    reply_array(call, page.count);
    for (uint32_t i = 0; i < page.count; i++, position = ordered_map_next(map, position + 1)) {
        if (!reply_value(call, cell_value(&map->entries[position].key))) {
            return reply_too_large(call, i);
        }
    }
    return OBJECTS_DONE;
}

static int add_values(struct call *call)
{
    int64_t added = 0;
    for (uint32_t i = 0; i < call->rest_count; i++) {
        added += add_value(call->objects, call->object, canonical_next(&call->rest));
    }
    reply_number(call, added);
    return added > 0 || call->rest_count == 0 ? OBJECTS_DONE : OBJECTS_EXISTS;
}

static size_t cost_of_present(const struct object *set, struct span values)
{
    size_t cost = 0;
    while (values.len > 0) {
        struct span value = canonical_next(&values);
        cost += ordered_map_find(&set->map, value) != ORDERED_MAP_END ? cost_of(value, 1) : 0;
    }
    return cost;
}

static int add(struct call *call)
{
    size_t cost = cost_of(call->rest, call->rest_count);
    if (!call_may_grow(call, cost) &&
        !call_is_overwrite(call, cost, cost_of_present(call->object, call->rest))) {
        return OBJECTS_FULL;
    }
    return add_values(call);
}

static void clear(struct objects *objects, struct object *set)
{
    const struct ordered_map *map = &set->map;
    for (uint32_t i = ordered_map_next(map, 0); i != ORDERED_MAP_END;
         i = ordered_map_next(map, i + 1)) {
        account_bytes(objects, set, 0, cost_of(cell_value(&map->entries[i].key), 1));
    }
    ordered_map_clear(&objects->allocator, &set->map);
}

static int clear_all(struct call *call)
{
    clear(call->objects, call->object);
    return OBJECTS_DONE;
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
    return add_values(call);
}

static int remove_value(struct call *call)
{
    uint32_t position = ordered_map_find(&call->object->map, call->arguments[0].item);
    if (position == ORDERED_MAP_END) {
        return OBJECTS_NONE;
    }
    remove_at(call->objects, call->object, position);
    return OBJECTS_DONE;
}

static int take(struct call *call)
{
    uint32_t position = ordered_map_next(&call->object->map, 0);
    if (position == ORDERED_MAP_END) {
        return OBJECTS_NONE;
    }
    reply_value(call, cell_value(&call->object->map.entries[position].key));
    remove_at(call->objects, call->object, position);
    return OBJECTS_DONE;
}

static const struct operation operations[] = {
    {{"set", "has", .reads = true, .least = 1, .count = 1, .arguments = {OBJECTS_VALUE},
      .what = "Returns whether the value is in the set."},
     has},
    {{"set", "size", .reads = true, .what = "Returns the number of values."}, size},
    {{"set", "all", .reads = true, .count = 2, .arguments = {OBJECTS_FROM, OBJECTS_COUNT},
      .what = "Returns values in insertion order; `full` as for a list's `all`."},
     all},
    {{"set", "put-all", .least = 1, .count = 1, .arguments = {OBJECTS_LIST},
      .what = "Replaces all values and returns the new size."},
     put_all},
    {{"set", "add", .is_variadic = true, .least = 1, .count = 1, .arguments = {OBJECTS_VALUE},
      .what = "Adds values and returns how many were new; `exists` if none was."},
     add},
    {{"set", "remove", .least = 1, .count = 1, .arguments = {OBJECTS_VALUE},
      .what = "Removes the value; `none` if it is absent."},
     remove_value},
    {{"set", "take", .what = "Removes and returns the oldest value."}, take},
    {{"set", "clear", .what = "Removes all values."}, clear_all},
};

// --- Type callbacks ----------------------------------------------------------------------------

static bool is_empty(const struct object *set)
{
    return set->map.count == 0;
}

static bool write(const struct object *set, uint32_t *at, struct buffer *record)
{
    uint32_t position = ordered_map_next(&set->map, *at);
    if (position == ORDERED_MAP_END) {
        return false;
    }
    bytes_add(record, cell_value(&set->map.entries[position].key));
    *at = position + 1;
    return true;
}

static bool load(struct objects *objects, struct object *set, uint32_t nth, struct span record)
{
    (void)nth;
    struct span value;
    return canonical_take(&record, &value) && record.len == 0 && add_value(objects, set, value);
}

const struct object_type type_set = {
    .name = "set",
    .operations = operations,
    .count = sizeof operations / sizeof *operations,
    .is_empty = is_empty,
    .clear = clear,
    .write = write,
    .load = load,
};
