// SPDX-License-Identifier: MIT
#include "registry.h"

#include "waiters.h"

#include <string.h>

enum { OBJECT_COST = 256, CAPACITY_MIN = 64 };

// --- Lookup ------------------------------------------------------------------------------------

static struct object **bucket_of(const struct registry *registry, struct span name)
{
    return &registry->buckets[span_hash(name) & (registry->capacity - 1)];
}

static struct span name_of_object(const struct object *object)
{
    return (struct span){(const uint8_t *)object->name, object->len};
}

struct object *registry_find(const struct objects *objects, struct span name)
{
    if (objects->registry.count == 0) {
        return NULL;
    }
    struct object *object = *bucket_of(&objects->registry, name);
    while (object != NULL && !span_equal(name_of_object(object), name)) {
        object = object->next;
    }
    return object;
}

// --- Snapshots ---------------------------------------------------------------------------------

// Encodes the object's next snapshot record. The cursor *at holds the phase (name, elements or
// waiters) in its upper 32 bits and the position within that phase in its lower 32 bits.
static bool write_object(const struct snapshot_part *part, uint64_t *at, struct buffer *record)
{
    enum { NAME, ELEMENTS, WAITERS };
    const struct object *object = (const struct object *)part;
    uint32_t step = (uint32_t)(*at >> 32), position = (uint32_t)*at;
    if (step == NAME) {
        *bytes_extend(record, 1) = RECORD_OBJECT;
        bytes_add(record, name_of_object(object));
        *at = (uint64_t)ELEMENTS << 32;
        return true;
    }
    if (step == ELEMENTS) {
        *bytes_extend(record, 1) = RECORD_ELEMENT;
        if (object->type->write(object, &position, record)) {
            *at = (uint64_t)ELEMENTS << 32 | position;
            return true;
        }
        record->len = 0;
        position = 0;
    }
    *at = (uint64_t)WAITERS << 32 | (position + 1);
    return waiters_write(object, position, record);
}

// --- Adding and removing -----------------------------------------------------------------------

static void put_into_bucket(struct registry *registry, struct object *object)
{
    struct object **bucket = bucket_of(registry, name_of_object(object));
    object->next = *bucket;
    *bucket = object;
}

static void grow(struct objects *objects)
{
    struct registry *registry = &objects->registry;
    allocator_free(&objects->allocator, registry->buckets);
    registry->capacity = registry->capacity == 0 ? CAPACITY_MIN : 2 * registry->capacity;
    registry->buckets =
        allocator_new(&objects->allocator, registry->capacity * sizeof(struct object *));
    for (struct object *object = registry->oldest; object != NULL; object = object->newer) {
        put_into_bucket(registry, object);
    }
}

size_t registry_cost(struct span name)
{
    return OBJECT_COST + name.len;
}

size_t registry_content_bytes(const struct object *object)
{
    return object->bytes - registry_cost(name_of_object(object));
}

struct object *registry_add(struct objects *objects, const struct object_type *type,
                            struct span name)
{
    struct registry *registry = &objects->registry;
    if (registry->count++ == registry->capacity) {
        grow(objects);
    }
    struct object *object = allocator_new(&objects->allocator, sizeof *object + name.len + 1);
    object->part.write = write_object;
    object->type = type;
    object->len = (uint32_t)name.len;
    memcpy(object->name, name.at, name.len);
    object->older = registry->newest;
    *(object->older != NULL ? &object->older->newer : &registry->oldest) = object;
    registry->newest = object;
    put_into_bucket(registry, object);
    account_bytes(objects, object, registry_cost(name), 0);
    return object;
}

void registry_remove(struct objects *objects, struct object *object)
{
    struct registry *registry = &objects->registry;
    struct object **link = bucket_of(registry, name_of_object(object));
    while (*link != object) {
        link = &(*link)->next;
    }
    *link = object->next;
    *(object->older != NULL ? &object->older->newer : &registry->oldest) = object->newer;
    *(object->newer != NULL ? &object->newer->older : &registry->newest) = object->older;
    registry->count--;
    object->type->clear(objects, object);
    waiters_free(objects, object);
    objects->bytes -= object->bytes;
    allocator_free(&objects->allocator, object);
}

bool registry_is_unused(const struct object *object)
{
    return object->waiting == 0 && object->type->is_empty(object);
}
