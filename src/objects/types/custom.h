// SPDX-License-Identifier: MIT
// Calls to custom objects. `command` is a CBOR array of the operation name and its arguments.
#ifndef OBJECTS_OWN_H
#define OBJECTS_OWN_H

#include "objects/base/objects_state.h"

// Both functions return a result code and leave the response value in objects->reply.
int own_apply(struct objects *objects, struct object *object, struct span command);
int own_peek(struct objects *objects, struct object *object, struct span command);

#endif
