// SPDX-License-Identifier: MIT
// Tie-breaking values and their ordering. If two nodes announce a turn as leader at the same time,
// the one with the higher value wins (rule P1).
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

bool value_is_null(struct value value); // a node with a null value cannot lead

// A total order; returns <0, 0 or >0 (rule P1). null < false < true < numbers < byte strings < text
// < arrays. Numbers compare by numeric value whatever their encoding, arrays element by element.
int value_compare(struct value a, struct value b);

#endif
