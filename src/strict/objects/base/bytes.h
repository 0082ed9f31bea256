// SPDX-License-Identifier: MIT
// Memory allocation through a caller-supplied function, byte spans and growable buffers. Numbers
// are encoded as varints (7 bits per byte, least significant first); only the shortest encoding is
// valid.
#ifndef OBJECTS_BASE_BYTES_H
#define OBJECTS_BASE_BYTES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct allocator {
    // Allocates like realloc(), but never fails.
    void *(*resize)(void *context, void *old, size_t len);
    void *context;
};

void *allocator_new(const struct allocator *allocator, size_t len); // returns zeroed memory
void allocator_free(const struct allocator *allocator, void *block);
// Grows an array with capacity *capacity to hold `least` elements of `size` bytes. The capacity at
// least doubles when the array grows.
void *allocator_reserve(const struct allocator *allocator, void *array, uint32_t *capacity,
                        uint32_t least, size_t size);

// A borrowed range of bytes.
struct span {
    const uint8_t *at;
    size_t len;
};

struct span span_of(const char *text);
bool span_equal(struct span a, struct span b);
bool span_is(struct span a, const char *text);  // compares `a` with a NUL-terminated string
int span_compare(struct span a, struct span b); // like memcmp(); a prefix sorts first
uint64_t span_hash(struct span bytes); // returns a hash that is identical on every platform

// Each function consumes data from the start of `from`, and returns false if the data is truncated
// or malformed.
bool span_take(struct span *from, size_t len, struct span *taken);
bool span_take_varint(struct span *from, uint64_t *number);
// Consumes a varint length and that many bytes.
bool span_take_span(struct span *from, struct span *taken);

struct buffer {
    const struct allocator *allocator;
    uint8_t *bytes;
    size_t len, capacity;
};

// Extends the buffer by `len` uninitialized bytes and returns a pointer to them.
uint8_t *bytes_extend(struct buffer *buffer, size_t len);
void bytes_add(struct buffer *buffer, struct span bytes);
void bytes_add_varint(struct buffer *buffer, uint64_t number);
void bytes_add_span(struct buffer *buffer, struct span bytes);
void bytes_free(struct buffer *buffer);

enum { VARINT_BYTES_MAX = 10 };
size_t varint_write(uint8_t *to, uint64_t number); // returns the encoded length

#endif
