// SPDX-License-Identifier: MIT
// The table of object types and their operations. Each type has its own source file,
// except that queue.c also implements pqueue.
#ifndef OBJECTS_TYPES_TYPES_H
#define OBJECTS_TYPES_TYPES_H

#include "strict/objects/base/type.h"

extern const struct object_type type_counter, type_dict, type_list, type_lock, type_pqueue,
    type_queue, type_set, type_custom;

// Returns the type of "KIND/NAME", or NULL if the type is unknown or the name is invalid.
const struct object_type *types_find(struct span name);
// Returns the named operation of a type, or NULL if the type has no such operation.
const struct operation *types_find_operation(const struct object_type *type, struct span name);

#endif
