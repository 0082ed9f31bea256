// SPDX-License-Identifier: MIT
// Describes one field of a structure, for the tables of checkpoint.c.
#ifndef CORE_CHECKPOINT_FIELD_H
#define CORE_CHECKPOINT_FIELD_H

#include <stddef.h>
#include <stdint.h>

// How a field is encoded and validated.
enum encoding {
    AS_NUMBER, // an unsigned number, limited to `most` unless that is 0
    // A signed number. It must be small enough that arithmetic cannot overflow, or equal the
    // sentinel value `other`.
    AS_SIGNED,
    AS_FLAG,
    AS_NODE, // an id in the node table, NODE_ABSENT or NODE_UNKNOWN
    AS_TEXT, // raw bytes
};

struct field {
    const char *name;
    size_t offset;
    enum encoding encoding;
    uint8_t size; // bytes per element
    // Number of array elements, or 1 for a scalar. An array's used length is in the preceding table
    // entry.
    uint16_t capacity;
    uint64_t most;
    int64_t other;
};

// NOLINTBEGIN(bugprone-macro-parentheses): a member's name is no expression
#define SIZE(type, path) sizeof(((type *)0)->path)
#define FIELD(type, path, encoding_, size_, capacity_, most_, other_)                            \
    {                                                                                            \
        .name = #path, .offset = offsetof(type, path), .encoding = (encoding_), .size = (size_), \
        .capacity = (capacity_), .most = (most_), .other = (other_)                              \
    }
#define ONE(type, path, encoding, most, other) \
    FIELD(type, path, encoding, SIZE(type, path), 1, most, other)
#define MANY(type, path, encoding) \
    FIELD(type, path, encoding, SIZE(type, path[0]), SIZE(type, path) / SIZE(type, path[0]), 0, 0)
// NOLINTEND(bugprone-macro-parentheses)

#endif
