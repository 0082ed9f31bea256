// SPDX-License-Identifier: MIT
#include "bytes.h"

#include "base/util/byte_order.h"
#include "base/util/hash.h"

#include <string.h>

// --- Memory ------------------------------------------------------------------------------------

void *allocator_new(const struct allocator *allocator, size_t len)
{
    return memset(allocator->resize(allocator->context, NULL, len), 0, len);
}

void allocator_free(const struct allocator *allocator, void *block)
{
    if (block != NULL) {
        allocator->resize(allocator->context, block, 0);
    }
}

void *allocator_reserve(const struct allocator *allocator, void *array, uint32_t *capacity,
                        uint32_t least, size_t size)
{
    if (least <= *capacity) {
        return array;
    }
    uint32_t twice = *capacity < 4 ? 4 : 2 * *capacity;
    *capacity = twice < least ? least : twice;
    return allocator->resize(allocator->context, array, *capacity * size);
}

// --- Spans -------------------------------------------------------------------------------------

struct span span_of(const char *text)
{
    return (struct span){(const uint8_t *)text, strlen(text)};
}

bool span_equal(struct span a, struct span b)
{
    return a.len == b.len && (a.len == 0 || memcmp(a.at, b.at, a.len) == 0);
}

bool span_is(struct span a, const char *text)
{
    size_t same = 0;
    while (same < a.len && text[same] != '\0' && a.at[same] == (uint8_t)text[same]) {
        same++;
    }
    return same == a.len && text[same] == '\0';
}

int span_compare(struct span a, struct span b)
{
    size_t common = a.len < b.len ? a.len : b.len;
    int order = common == 0 ? 0 : memcmp(a.at, b.at, common);
    return order != 0 ? order : (a.len > b.len) - (a.len < b.len);
}

static uint64_t read_word(const uint8_t *at)
{
    uint64_t word = 0;
    for (int i = 7; i >= 0; i--) {
        word = word << 8 | at[i];
    }
    return word;
}

static uint64_t mix(uint64_t hash, uint64_t word)
{
    hash = (hash ^ word) * SPLITMIX_GAMMA;
    return hash ^ hash >> 32;
}

uint64_t span_hash(struct span bytes)
{
    uint64_t hash = mix(0, bytes.len);
    for (; bytes.len >= 8; bytes.at += 8, bytes.len -= 8) {
        hash = mix(hash, read_word(bytes.at));
    }
    return mix(hash, be_load(bytes.at, bytes.len));
}

bool span_take(struct span *from, size_t len, struct span *taken)
{
    if (len > from->len) {
        return false;
    }
    *taken = (struct span){from->at, len};
    from->at += len;
    from->len -= len;
    return true;
}

bool span_take_varint(struct span *from, uint64_t *number)
{
    const uint8_t *at = from->at, *end = at + from->len;
    uint64_t read = 0;
    for (unsigned shift = 0; at < end && shift < 64; shift += 7) {
        uint8_t byte = *at++;
        read |= (uint64_t)(byte & 0x7f) << shift;
        if (byte < 0x80) {
            *from = (struct span){at, (size_t)(end - at)};
            *number = read;
            bool fits = shift < 63 || byte <= 1;
            return fits && (byte != 0 || shift == 0);
        }
    }
    return false;
}

bool span_take_span(struct span *from, struct span *taken)
{
    uint64_t len;
    return span_take_varint(from, &len) && len <= from->len && span_take(from, (size_t)len, taken);
}

// --- Growable buffers --------------------------------------------------------------------------

uint8_t *bytes_extend(struct buffer *buffer, size_t len)
{
    size_t needed = buffer->len + len;
    if (needed > buffer->capacity) {
        size_t twice = 2 * buffer->capacity;
        buffer->capacity = twice < needed ? needed + 64 : twice;
        const struct allocator *allocator = buffer->allocator;
        buffer->bytes = allocator->resize(allocator->context, buffer->bytes, buffer->capacity);
    }
    buffer->len = needed;
    return buffer->bytes + needed - len;
}

void bytes_add(struct buffer *buffer, struct span bytes)
{
    if (bytes.len > 0) {
        memcpy(bytes_extend(buffer, bytes.len), bytes.at, bytes.len);
    }
}

size_t varint_write(uint8_t *to, uint64_t number)
{
    size_t len = 0;
    for (; number >= 0x80; number >>= 7) {
        to[len++] = (uint8_t)(number | 0x80);
    }
    to[len++] = (uint8_t)number;
    return len;
}

void bytes_add_varint(struct buffer *buffer, uint64_t number)
{
    uint8_t bytes[VARINT_BYTES_MAX];
    bytes_add(buffer, (struct span){bytes, varint_write(bytes, number)});
}

void bytes_add_span(struct buffer *buffer, struct span bytes)
{
    bytes_add_varint(buffer, bytes.len);
    bytes_add(buffer, bytes);
}

void bytes_free(struct buffer *buffer)
{
    allocator_free(buffer->allocator, buffer->bytes);
    *buffer = (struct buffer){.allocator = buffer->allocator};
}
