// SPDX-License-Identifier: MIT
#include "object_item.h"

#include "base/format/cbor_reader.h"
#include "base/util/byte_order.h"
#include "base/util/utf8.h"
#include "strict/objects/objects.h"

#include <string.h>

// --- Text --------------------------------------------------------------------------------------

static bool is_ascii(const uint8_t at[8])
{
    uint64_t word;
    memcpy(&word, at, sizeof word);
    return (word & UINT64_C(0x8080808080808080)) == 0;
}

static bool is_text(struct span text)
{
    while (text.len > 0) {
        size_t step = text.len >= 8 && is_ascii(text.at) ? 8 : utf8_char_len(text.at, text.len);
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
    be_store(to + 1, bits, len);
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
    case ITEM_UNSUPPORTED:
    case ITEM_NULL:
    case ITEM_BOOL:
        break;
    }
    return 1;
}

bool item_read(struct span *from, struct item *item)
{
    static const enum item_kind types[] = {
        [TOKEN_UINT] = ITEM_NUMBER, [TOKEN_NINT] = ITEM_NUMBER,
        [TOKEN_FLOAT] = ITEM_FLOAT, [TOKEN_BYTES] = ITEM_BYTES,
        [TOKEN_TEXT] = ITEM_TEXT,   [TOKEN_ARRAY] = ITEM_ARRAY,
        [TOKEN_MAP] = ITEM_MAP,     [TOKEN_BOOL] = ITEM_BOOL,
        [TOKEN_NULL] = ITEM_NULL,   [TOKEN_UNSUPPORTED] = ITEM_UNSUPPORTED};
    struct cbor_token token = {0};
    size_t used;
    if (!cbor_read_token(from->at, from->len, &token, &used)) {
        return false;
    }
    *item = (struct item){.type = types[token.kind],
                          .is_negative = token.kind == TOKEN_NINT,
                          .number = token.kind == TOKEN_BOOL ? token.truth : token.number,
                          .real = token.real,
                          .content = {token.bytes, token.len}};
    if (item->type == ITEM_UNSUPPORTED || (item->type == ITEM_TEXT && !is_text(item->content)) ||
        (item->type == ITEM_FLOAT && !is_finite(item->real))) {
        return false;
    }
    item->is_shortest = used == shortest_length(item);
    from->at += used;
    from->len -= used;
    return true;
}
