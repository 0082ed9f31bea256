// SPDX-License-Identifier: MIT
// A FIFO byte buffer that grows by doubling and frees capacity that stays unused.
#include "buffer.h"

#include <stdlib.h>
#include <string.h>

enum {
    CAPACITY_MIN = 4096, // the minimum capacity, which buffer_trim() never frees
    UNDERUSED_MAX = 32,  // buffer_trim() frees the memory after this many mostly empty uses
};

// Makes space by moving the contents to the front. Returns false instead if the move would free too
// little: less than needed, or less than a quarter of the capacity, which would cause frequent
// copying.
static bool move_to_front(struct buffer *buffer, size_t len)
{
    size_t used = buffer_len(buffer);
    if (used + len > buffer->capacity || (used > 0 && buffer->from < buffer->capacity / 4)) {
        return false;
    }
    if (used > 0) {
        memmove(buffer->bytes, buffer->bytes + buffer->from, used);
    }
    buffer->from = 0;
    buffer->to = used;
    return true;
}

static bool grow(struct buffer *buffer, size_t needed)
{
    size_t capacity = buffer->capacity < CAPACITY_MIN ? CAPACITY_MIN : buffer->capacity;
    while (capacity < needed) {
        capacity *= 2;
    }
    uint8_t *bytes = realloc(buffer->bytes, capacity);
    if (bytes == NULL) {
        return false;
    }
    buffer->bytes = bytes;
    buffer->capacity = capacity;
    return true;
}

uint8_t *buffer_extend(struct buffer *buffer, size_t len)
{
    if (buffer->to + len > buffer->capacity && !move_to_front(buffer, len) &&
        !grow(buffer, buffer->to + len)) {
        return NULL;
    }
    uint8_t *end = buffer->bytes + buffer->to;
    buffer->to += len;
    if (buffer_len(buffer) > buffer->peak) {
        buffer->peak = buffer_len(buffer);
    }
    return end;
}

bool buffer_add(struct buffer *buffer, const void *bytes, size_t len)
{
    if (len == 0) {
        return true;
    }
    uint8_t *end = buffer_extend(buffer, len);
    if (end != NULL) {
        memcpy(end, bytes, len);
    }
    return end != NULL;
}

void buffer_consume(struct buffer *buffer, size_t len)
{
    buffer->from += len;
    if (buffer->from == buffer->to) {
        buffer->from = buffer->to = 0;
    }
}

void buffer_trim(struct buffer *buffer)
{
    buffer->underused_count = buffer->peak < buffer->capacity / 4 ? buffer->underused_count + 1 : 0;
    buffer->peak = buffer_len(buffer);
    if (buffer->underused_count >= UNDERUSED_MAX && buffer->peak == 0 &&
        buffer->capacity > CAPACITY_MIN) {
        buffer_free(buffer);
    }
}

void buffer_free(struct buffer *buffer)
{
    free(buffer->bytes);
    *buffer = (struct buffer){0};
}
