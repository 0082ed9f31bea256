// SPDX-License-Identifier: MIT
// Reads CBOR one item at a time with libcbor's stream decoder, without allocation. Rejects what no
// packet may contain (M2): indefinite lengths, tags and invalid UTF-8.
#ifndef WIRE_ITEM_H
#define WIRE_ITEM_H

#include "core/base/message.h"

enum kind {
    KIND_UINT,
    KIND_NINT,
    KIND_FLOAT,
    KIND_BYTES,
    KIND_TEXT,
    KIND_ARRAY,
    KIND_MAP,
    KIND_BOOL,
    KIND_NULL
};

struct item {
    enum kind kind;
    bool refused;    // indefinite length, a tag, or `undefined`
    uint64_t number; // KIND_UINT; KIND_NINT: -1 - number; counts of arrays and maps
    double real;     // KIND_FLOAT
    const uint8_t *bytes;
    size_t len;
    bool truth;
};

struct reader {
    const uint8_t *at, *end;
    struct item item; // the last item read
};

// Reads the next item. The elements of an array or map follow as separate items.
enum drop read_item(struct reader *reader);

#endif
