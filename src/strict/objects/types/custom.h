// SPDX-License-Identifier: MIT
// Calls to custom objects. `command` is a CBOR array of the operation name and its arguments.
#ifndef OBJECTS_TYPES_CUSTOM_H
#define OBJECTS_TYPES_CUSTOM_H

#include "strict/objects/base/objects_state.h"

// Both functions return a result code and leave the response value in objects->reply.
int custom_apply(struct objects *objects, struct object *object, struct span command);
int custom_peek(struct objects *objects, struct object *object, struct span command);

#endif
