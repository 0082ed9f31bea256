// SPDX-License-Identifier: MIT
// Validates and decodes a call's arguments against the operation table, before execution.
#ifndef OBJECTS_ARGUMENTS_H
#define OBJECTS_ARGUMENTS_H

#include "strict/objects/base/type.h"

// Decodes a call's arguments: `items` holds `given` consecutive CBOR items. Returns false if they
// do not suit the operation.
bool arguments_parse(const struct objects_operation *operation, struct span items, uint64_t given,
                     struct call *call);

#endif
