// SPDX-License-Identifier: MIT
// The CBOR items of stored values. The reader rejects everything that a stored value must not
// contain: indefinite-length items, tags, undefined, NaN, infinities and invalid UTF-8.
#ifndef OBJECTS_BASE_OBJECT_ITEM_H
#define OBJECTS_BASE_OBJECT_ITEM_H

#include "bytes.h"

// The types of a CBOR item, listed in the order in which values of different types sort.
enum item_kind {
    ITEM_UNSUPPORTED,
    ITEM_NULL,
    ITEM_BOOL,
    ITEM_NUMBER,
    ITEM_FLOAT,
    ITEM_TEXT,
    ITEM_BYTES,
    ITEM_ARRAY,
    ITEM_MAP
};

struct item {
    enum item_kind type;
    bool is_negative; // for ITEM_NUMBER: the integer is negative and equals -1 - `number`
    bool is_shortest; // the item uses its shortest encoding
    // For an integer: its value, unless `is_negative`. For an array or map: the number of elements.
    // For a boolean: 0 or 1.
    uint64_t number;
    double real;         // the value of an ITEM_FLOAT
    struct span content; // the string of an ITEM_TEXT or ITEM_BYTES
};

// Consumes one item. For an array or map, only the header is consumed; the elements follow as
// separate items.
bool item_read(struct span *from, struct item *item);

// Returns whether `text` is a valid object name, key or node name: 1 to OBJECTS_KEY_MAX bytes of
// UTF-8 without NUL.
bool text_is_name(struct span text);

// Encodes a number as a CBOR float of 16, 32 or 64 bits, whichever is the shortest exact form, and
// returns the length. A number that would be subnormal in a short form gets the next longer form.
enum { FLOAT_BYTES_MAX = 9 };
size_t float_write(uint8_t to[FLOAT_BYTES_MAX], double real);

#endif
