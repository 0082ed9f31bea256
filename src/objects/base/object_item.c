// SPDX-License-Identifier: MIT
#include "object_item.h"

#include "objects/objects.h"

#include <cbor.h>
#include <string.h>

// --- Text --------------------------------------------------------------------------------------

// Returns the length of the UTF-8 sequence at `at`, or 0 if the sequence is invalid (RFC 3629).
static size_t character_length(const uint8_t *at, size_t left)
{
    uint8_t first = at[0], low = 0x80, high = 0xbf;
    size_t len = first < 0x80 ? 1 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
    if (len == 1) {
        return 1;
    }
    if (first < 0xc2 || first > 0xf4 || len > left) {
        return 0;
    }
    low = first == 0xe0 ? 0xa0 : first == 0xf0 ? 0x90 : low;   // no overlong encodings
    high = first == 0xed ? 0x9f : first == 0xf4 ? 0x8f : high; // no surrogates; at most U+10FFFF
    for (size_t i = 1; i < len; i++, low = 0x80, high = 0xbf) {
        if (at[i] < low || at[i] > high) {
            return 0;
        }
    }
    return len;
}

static bool is_ascii(const uint8_t at[8])
{
    uint64_t word;
    memcpy(&word, at, sizeof word);
    return (word & UINT64_C(0x8080808080808080)) == 0;
}

static bool is_text(struct span text)
{
    while (text.len > 0) {
        size_t step = text.len >= 8 && is_ascii(text.at) ? 8 : character_length(text.at, text.len);
        if (step == 0) {
            return false;
        }
        text.at += step;
        text.len -= step;
    }
    return true;
}

bool text_is_name(struct span text)
{
    return text.len > 0 && text.len <= OBJECTS_KEY_MAX && is_text(text) &&
           memchr(text.at, 0, text.len) == NULL;
}

// --- Floats, encoded with integer arithmetic for identical output on every platform ------------

static size_t write_float(uint8_t *to, uint8_t head, uint64_t bits, size_t len)
{
    to[0] = head;
    for (size_t i = 0; i < len; i++) {
        to[1 + i] = (uint8_t)(bits >> 8 * (len - 1 - i));
    }
    return 1 + len;
}

size_t float_write(uint8_t to[FLOAT_BYTES_MAX], double real)
{
    enum { DOUBLE = 0xfb, SINGLE = 0xfa, HALF = 0xf9 };
    uint64_t bits;
    memcpy(&bits, &real, sizeof bits);
    uint64_t sign = bits >> 63, fraction = bits & ((UINT64_C(1) << 52) - 1);
    int exponent = (int)(bits >> 52 & 0x7ff) - 1023;
    if (bits << 1 == 0) {
        return write_float(to, HALF, sign << 15, 2);
    }
    if (exponent >= -14 && exponent <= 15 && fraction << 22 == 0) {
        return write_float(to, HALF, sign << 15 | (uint64_t)(exponent + 15) << 10 | fraction >> 42,
                           2);
    }
    if (exponent >= -126 && exponent <= 127 && fraction << 35 == 0) {
        return write_float(to, SINGLE,
                           sign << 31 | (uint64_t)(exponent + 127) << 23 | fraction >> 29, 4);
    }
    return write_float(to, DOUBLE, bits, 8);
}

static bool is_finite(double real)
{
    uint64_t bits;
    memcpy(&bits, &real, sizeof bits);
    return (bits >> 52 & 0x7ff) != 0x7ff;
}

// --- Decoder callbacks -------------------------------------------------------------------------

// The type of a length in libcbor's callbacks depends on the version. The two types differ on
// 32-bit systems.
#if CBOR_MAJOR_VERSION > 0 || CBOR_MINOR_VERSION >= 9
typedef uint64_t decoded_length;
#else
typedef size_t decoded_length;
#endif

static void on_number(struct item *item, enum item_kind type, uint64_t number)
{
    item->type = type;
    item->number = number;
}

static void on_uint8(void *item, uint8_t number)
{
    on_number(item, ITEM_NUMBER, number);
}

static void on_uint16(void *item, uint16_t number)
{
    on_number(item, ITEM_NUMBER, number);
}

static void on_uint32(void *item, uint32_t number)
{
    on_number(item, ITEM_NUMBER, number);
}

static void on_uint64(void *item, uint64_t number)
{
    on_number(item, ITEM_NUMBER, number);
}

static void on_negative(struct item *item, uint64_t number)
{
    on_number(item, ITEM_NUMBER, number);
    item->is_negative = true;
}

static void on_nint8(void *item, uint8_t number)
{
    on_negative(item, number);
}

static void on_nint16(void *item, uint16_t number)
{
    on_negative(item, number);
}

static void on_nint32(void *item, uint32_t number)
{
    on_negative(item, number);
}

static void on_nint64(void *item, uint64_t number)
{
    on_negative(item, number);
}

static void on_content(struct item *item, enum item_kind type, const uint8_t *bytes, size_t len)
{
    on_number(item, type, len);
    item->content = (struct span){bytes, len};
}

static void on_bytes(void *item, cbor_data bytes, decoded_length len)
{
    on_content(item, ITEM_BYTES, bytes, (size_t)len);
}

static void on_text(void *item, cbor_data bytes, decoded_length len)
{
    on_content(item, ITEM_TEXT, bytes, (size_t)len);
}

static void on_array(void *item, decoded_length count)
{
    on_number(item, ITEM_ARRAY, count);
}

static void on_map(void *item, decoded_length count)
{
    on_number(item, ITEM_MAP, count);
}

static void on_double(void *item, double real)
{
    ((struct item *)item)->type = ITEM_FLOAT;
    ((struct item *)item)->real = real;
}

static void on_float(void *item, float real)
{
    on_double(item, (double)real);
}

static void on_truth(void *item, bool truth)
{
    on_number(item, ITEM_TRUTH, truth);
}

static void on_null(void *item)
{
    on_number(item, ITEM_NULL, 0);
}

static void on_refused(void *item)
{
    on_number(item, ITEM_REFUSED, 0);
}

static void on_tag(void *item, uint64_t tag)
{
    (void)tag;
    on_refused(item);
}

// Every callback must be set, because libcbor does not check for NULL.
static const struct cbor_callbacks callbacks = {
    .uint8 = on_uint8,
    .uint16 = on_uint16,
    .uint32 = on_uint32,
    .uint64 = on_uint64,
    .negint8 = on_nint8,
    .negint16 = on_nint16,
    .negint32 = on_nint32,
    .negint64 = on_nint64,
    .byte_string_start = on_refused,
    .byte_string = on_bytes,
    .string_start = on_refused,
    .string = on_text,
    .indef_array_start = on_refused,
    .array_start = on_array,
    .indef_map_start = on_refused,
    .map_start = on_map,
    .tag = on_tag,
    .float2 = on_float,
    .float4 = on_float,
    .float8 = on_double,
    .undefined = on_refused,
    .null = on_null,
    .boolean = on_truth,
    .indef_break = on_refused,
};

// --- Reading -----------------------------------------------------------------------------------

static size_t head_length(uint64_t number)
{
    return number < 24            ? 1
           : number <= UINT8_MAX  ? 2
           : number <= UINT16_MAX ? 3
           : number <= UINT32_MAX ? 5
                                  : 9;
}

static size_t shortest_length(const struct item *item)
{
    uint8_t bytes[FLOAT_BYTES_MAX];
    switch (item->type) {
    case ITEM_FLOAT:
        return float_write(bytes, item->real);
    case ITEM_TEXT:
    case ITEM_BYTES:
        return head_length(item->content.len) + item->content.len;
    case ITEM_NUMBER:
    case ITEM_ARRAY:
    case ITEM_MAP:
        return head_length(item->number);
    case ITEM_REFUSED:
    case ITEM_NULL:
    case ITEM_TRUTH:
        break;
    }
    return 1;
}

bool item_read(struct span *from, struct item *item)
{
    item->is_negative = false;
    struct cbor_decoder_result result = cbor_stream_decode(from->at, from->len, &callbacks, item);
    if (result.status != CBOR_DECODER_FINISHED || item->type == ITEM_REFUSED ||
        (item->type == ITEM_TEXT && !is_text(item->content)) ||
        (item->type == ITEM_FLOAT && !is_finite(item->real))) {
        return false;
    }
    item->is_shortest = result.read == shortest_length(item);
    from->at += result.read;
    from->len -= result.read;
    return true;
}
