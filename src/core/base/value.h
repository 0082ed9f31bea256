// SPDX-License-Identifier: MIT
// The values that nodes attach to their beacons, and their order, which decides collisions (rule
// P1).
#ifndef CORE_BASE_VALUE_H
#define CORE_BASE_VALUE_H

#include "limits.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

// Limits on a value's encoded size and array nesting (rule M2). The message's map adds one level.
enum { VALUE_MAX_BYTES = CORE_VALUE_MAX, VALUE_MAX_DEPTH = 7 };

// A borrowed CBOR item (RFC 8949) that a codec has checked: definite lengths, no tags, no maps,
// finite numbers, UTF-8 text. Length 0 reads as null.
struct value {
    const uint8_t *cbor;
    size_t len;
};

#define VALUE_NULL ((struct value){NULL, 0})

bool value_is_null(struct value value); // a null value means "not ready"

// A total order; returns <0, 0 or >0 (rule P1). null < false < true < numbers < byte strings < text
// < arrays. Numbers compare by numeric value whatever their encoding, arrays element by element.
int value_compare(struct value a, struct value b);

#endif
