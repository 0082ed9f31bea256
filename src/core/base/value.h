// SPDX-License-Identifier: MIT
// The nodes' values and their order. A value breaks ties: if two beacons collide and are otherwise
// of equal rank, the one with the higher value wins (rule P1).
#ifndef CORE_BASE_VALUE_H
#define CORE_BASE_VALUE_H

#include "limits.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

// Limits on a value's encoded size and on its array nesting depth (rule M2). The depth is one less
// than the limit for a message, whose outer map takes one level.
enum { VALUE_MAX_BYTES = CORE_VALUE_MAX, VALUE_MAX_DEPTH = 7 };

// A node's tie-breaking value: a pointer to one validated CBOR item (RFC 8949), not owned. The item
// has definite lengths, finite numbers, UTF-8 text, and no tags or maps. Length 0 means null.
struct value {
    const uint8_t *cbor;
    size_t len;
};

#define VALUE_NULL ((struct value){NULL, 0})

bool value_is_null(struct value value); // a node with a null value is not ready

// A total order; returns <0, 0 or >0 (rule P1). null < false < true < numbers < byte strings < text
// < arrays. Numbers compare by numeric value whatever their encoding, arrays element by element.
int value_compare(struct value a, struct value b);

#endif
