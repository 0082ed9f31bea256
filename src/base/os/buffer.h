// SPDX-License-Identifier: MIT
// A growable FIFO byte buffer. A zero-initialized struct is an empty buffer.
#ifndef BASE_OS_BUFFER_H
#define BASE_OS_BUFFER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct buffer {
    uint8_t *bytes;
    size_t from, to, capacity;
    size_t peak;         // the largest length since the last buffer_trim()
    int underused_count; // consecutive uses that needed less than a quarter of the capacity
};

static inline size_t buffer_len(const struct buffer *buffer)
{
    return buffer->to - buffer->from;
}

// Returns the first byte's address. The buffer must not be empty.
static inline const uint8_t *buffer_front(const struct buffer *buffer)
{
    return buffer->bytes + buffer->from;
}

// Appends `len` uninitialized bytes and returns their address, or NULL if memory runs out.
uint8_t *buffer_extend(struct buffer *buffer, size_t len);
bool buffer_add(struct buffer *buffer, const void *bytes, size_t len); // false: out of memory
void buffer_consume(struct buffer *buffer, size_t len);

// Call after each use. Frees an empty buffer whose capacity has long been mostly unused.
void buffer_trim(struct buffer *buffer);
void buffer_free(struct buffer *buffer);

#endif
