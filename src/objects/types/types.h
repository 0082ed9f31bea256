// SPDX-License-Identifier: MIT
// The table of object types ("kinds") and their operations. Each type has its own source file,
// except that queue.c also implements pqueue.
#ifndef OBJECTS_KINDS_H
#define OBJECTS_KINDS_H

#include "objects/base/type.h"

extern const struct kind kind_counter, kind_dict, kind_list, kind_lock, kind_pqueue, kind_queue,
    kind_set, kind_own;

// Returns the type of "KIND/NAME", or NULL if the type is unknown or the name is invalid.
const struct kind *kinds_find(struct span name);
// Returns NULL if the type has no such operation.
const struct operation *kinds_operation(const struct kind *kind, struct span name);

#endif
