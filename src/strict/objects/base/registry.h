// SPDX-License-Identifier: MIT
// The registry of all objects: a hash table by name and a list in creation order.
#ifndef OBJECTS_BASE_REGISTRY_H
#define OBJECTS_BASE_REGISTRY_H

#include "type.h"

// Returns the object with this name, or NULL. Callers treat a missing object as an empty one.
struct object *registry_find(const struct objects *objects, struct span name);
// Creates an empty object and adds registry_cost() bytes to the memory usage. The name must not be
// in use.
struct object *registry_add(struct objects *objects, const struct object_type *type,
                            struct span name);
size_t registry_cost(struct span name);
// Returns the memory usage of the object's elements, in bytes.
size_t registry_content_bytes(const struct object *object);
void registry_remove(struct objects *objects, struct object *object); // also frees the contents
// Returns whether the object is empty and no call is blocked on it. The caller then removes the
// object.
bool registry_is_unused(const struct object *object);

// Type bytes of an object's snapshot records. The record with the object's name comes first, then
// one record per element, then one per blocked call (RECORD_WAITER).
#define RECORD_OBJECT 'O'
#define RECORD_ELEMENT 'E'

#endif
