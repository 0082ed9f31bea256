// SPDX-License-Identifier: MIT
// A value is one CBOR item in canonical (deterministic) encoding, so that equal values have equal
// bytes (RFC 8949, 4.2.1): shortest forms, and map keys in ascending order.
#ifndef OBJECTS_BASE_CANONICAL_H
#define OBJECTS_BASE_CANONICAL_H

#include "object_item.h"

enum { CANONICAL_DEPTH_MAX = 16 }; // maximum nesting of arrays and maps

// Consumes one value. Returns false unless the input starts with a valid canonical value.
bool canonical_take(struct span *from, struct span *value);
// Consumes one value from bytes that have already been validated.
struct span canonical_next(struct span *from);

// Consumes one CBOR item and writes its canonical encoding between `to` and `end`. Returns the end
// of the output, or NULL if the item is invalid, does not fit, or has a duplicate map key.
uint8_t *canonical_write(struct span *from, uint8_t *to, const uint8_t *end);

// The sort order of lists: null, false, true, numbers, text strings, byte strings, arrays, maps.
// Numbers compare by value, strings lexicographically, and arrays and maps by their encoded bytes.
// Returns a negative, zero or positive result like memcmp().
int canonical_compare(struct span a, struct span b);

#endif
