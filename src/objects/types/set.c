// SPDX-License-Identifier: MIT
// The set type: distinct values in insertion order.
#include "objects/base/canonical.h"
#include "objects/base/reply.h"
#include "types.h"

enum { VALUE_COST = 80 }; // accounted overhead per value, in bytes

static size_t cost_of(struct span values, uint32_t count)
{
    return values.len + (size_t)count * VALUE_COST;
}

// Returns false if the value was already present.
static bool add_value(struct objects *objects, struct object *set, struct span value)
{
    if (catalog_find(&set->catalog, value) != CATALOG_END) {
        return false;
    }
    catalog_add(&objects->memory, &set->catalog, value);
    count_bytes(objects, set, cost_of(value, 1), 0);
    return true;
}

static void take_out(struct objects *objects, struct object *set, uint32_t place)
{
    count_bytes(objects, set, 0, cost_of(cell_value(&set->catalog.entries[place].key), 1));
    catalog_remove(&objects->memory, &set->catalog, place);
}

// --- Operations --------------------------------------------------------------------------------

static int has(struct call *call)
{
    reply_truth(call, catalog_find(&call->object->catalog, call->arguments[0].item) != CATALOG_END);
    return OBJECTS_DONE;
}

static int size(struct call *call)
{
    reply_number(call, call->object->catalog.count);
    return OBJECTS_DONE;
}

static int all(struct call *call)
{
    const struct catalog *catalog = &call->object->catalog;
    struct page page = reply_page(call, catalog->count);
    uint32_t place = catalog_skip(catalog, page.from);
    reply_array(call, page.count);
    for (uint32_t i = 0; i < page.count; i++, place = catalog_next(catalog, place + 1)) {
        if (!reply_value(call, cell_value(&catalog->entries[place].key))) {
            return reply_fits(call, i);
        }
    }
    return OBJECTS_DONE;
}

static int add(struct call *call)
{
    int64_t added = 0;
    if (!has_room(call, cost_of(call->rest, call->rest_count))) {
        return OBJECTS_FULL;
    }
    for (uint32_t i = 0; i < call->rest_count; i++) {
        added += add_value(call->objects, call->object, value_next(&call->rest));
    }
    reply_number(call, added);
    return added > 0 || call->rest_count == 0 ? OBJECTS_DONE : OBJECTS_EXISTS;
}

static void clear(struct objects *objects, struct object *set)
{
    const struct catalog *catalog = &set->catalog;
    for (uint32_t i = catalog_next(catalog, 0); i != CATALOG_END;
         i = catalog_next(catalog, i + 1)) {
        count_bytes(objects, set, 0, cost_of(cell_value(&catalog->entries[i].key), 1));
    }
    catalog_clear(&objects->memory, &set->catalog);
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
    if (!has_room(call, cost_of(call->rest, call->rest_count))) {
        return OBJECTS_FULL;
    }
    clear(call->objects, call->object);
    return add(call);
}

static int remove_value(struct call *call)
{
    uint32_t place = catalog_find(&call->object->catalog, call->arguments[0].item);
    if (place == CATALOG_END) {
        return OBJECTS_NONE;
    }
    take_out(call->objects, call->object, place);
    return OBJECTS_DONE;
}

static int take(struct call *call)
{
    uint32_t place = catalog_next(&call->object->catalog, 0);
    if (place == CATALOG_END) {
        return OBJECTS_NONE;
    }
    reply_value(call, cell_value(&call->object->catalog.entries[place].key));
    take_out(call->objects, call->object, place);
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
    {{"set", "add", .is_many = true, .least = 1, .count = 1, .arguments = {OBJECTS_VALUE},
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
    return set->catalog.count == 0;
}

static bool write(const struct object *set, uint32_t *at, struct buffer *record)
{
    uint32_t place = catalog_next(&set->catalog, *at);
    if (place == CATALOG_END) {
        return false;
    }
    bytes_add(record, cell_value(&set->catalog.entries[place].key));
    *at = place + 1;
    return true;
}

static bool load(struct objects *objects, struct object *set, uint32_t nth, struct span record)
{
    (void)nth;
    struct span value;
    return value_take(&record, &value) && record.len == 0 && add_value(objects, set, value);
}

const struct kind kind_set = {
    .name = "set",
    .operations = operations,
    .count = sizeof operations / sizeof *operations,
    .is_empty = is_empty,
    .clear = clear,
    .write = write,
    .load = load,
};
