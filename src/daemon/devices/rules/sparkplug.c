// SPDX-License-Identifier: MIT
// The payload is a message of Protocol Buffers. Any client may have written it.
#include "sparkplug.h"

#include <string.h>

enum { WIRE_VARINT = 0, WIRE_FIXED_64 = 1, WIRE_BYTES = 2, WIRE_FIXED_32 = 5 };

// Each key has the number of a field in sparkplug_b.proto, and its wire type.
enum {
    PAYLOAD_METRIC = 2 * 8 + WIRE_BYTES,
    METRIC_NAME = 1 * 8 + WIRE_BYTES,
    METRIC_INT_VALUE = 10 * 8 + WIRE_VARINT,
    METRIC_LONG_VALUE = 11 * 8 + WIRE_VARINT,
};

struct span {
    const uint8_t *bytes;
    size_t len;
};

struct field {
    uint64_t key;
    uint64_t number;     // of a varint
    struct span content; // of any other type
};

// These take from the front of `rest`, and return false at its end or for malformed input.
static bool take_varint(struct span *rest, uint64_t *number)
{
    *number = 0;
    for (int shift = 0; shift < 64 && rest->len > 0; shift += 7) {
        const uint8_t byte = *rest->bytes++;
        rest->len--;
        *number |= (uint64_t)(byte & 0x7f) << shift;
        if (byte < 0x80) {
            return true;
        }
    }
    return false;
}

static bool take_bytes(struct span *rest, uint64_t len, struct span *content)
{
    if (len > rest->len) {
        return false;
    }
    *content = (struct span){rest->bytes, (size_t)len};
    rest->bytes += content->len;
    rest->len -= content->len;
    return true;
}

static bool take_field(struct span *rest, struct field *field)
{
    uint64_t len;
    if (!take_varint(rest, &field->key)) {
        return false;
    }
    switch (field->key % 8) {
    case WIRE_VARINT:
        return take_varint(rest, &field->number);
    case WIRE_FIXED_64:
        return take_bytes(rest, 8, &field->content);
    case WIRE_BYTES:
        return take_varint(rest, &len) && take_bytes(rest, len, &field->content);
    case WIRE_FIXED_32:
        return take_bytes(rest, 4, &field->content);
    default:
        return false;
    }
}

static bool read_metric(struct span metric, uint64_t *bd_seq)
{
    static const char name[] = "bdSeq";
    bool has_name = false, has_value = false;
    for (struct field field = {0}; take_field(&metric, &field);) {
        if (field.key == METRIC_NAME && field.content.len == strlen(name)) {
            has_name = memcmp(field.content.bytes, name, strlen(name)) == 0;
        } else if (field.key == METRIC_INT_VALUE || field.key == METRIC_LONG_VALUE) {
            *bd_seq = field.number;
            has_value = true;
        }
    }
    return has_name && has_value;
}

bool sparkplug_read_bd_seq(const void *payload, size_t len, uint64_t *bd_seq)
{
    struct span rest = {payload, len};
    for (struct field field = {0}; take_field(&rest, &field);) {
        if (field.key == PAYLOAD_METRIC && read_metric(field.content, bd_seq)) {
            return true;
        }
    }
    return false;
}
