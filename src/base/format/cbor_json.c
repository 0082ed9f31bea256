// SPDX-License-Identifier: MIT
#include "cbor_json.h"

#include "cbor_reader.h"
#include "exact_json.h"

#include <cbor.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    HEAD_MAX = 9, // the maximum size of a CBOR item's header
    PACKET_DEPTH_MAX = 8,
    DEPTH_MAX = 2049 // libcbor's limit of 2,048 nested containers, plus the innermost item
};

// The first bytes of CBOR items that cbor_read_token() reports as unsupported (RFC 8949).
enum {
    CHUNKED_BYTES = 0x5f,
    CHUNKED_TEXT = 0x7f,
    INDEFINITE_ARRAY = 0x9f,
    INDEFINITE_MAP = 0xbf,
    TAG_FIRST = 0xc0,
    TAG_LAST = 0xdb,
    UNDEFINED = 0xf7,
    BREAK = 0xff
};

struct out {
    uint8_t *bytes;
    size_t size, used;
    bool has_failed; // the buffer is too small, or an item cannot be converted
};

static void put(struct out *out, const void *bytes, size_t len)
{
    out->has_failed = out->has_failed || len > out->size - out->used;
    if (!out->has_failed && len > 0) {
        memcpy(out->bytes + out->used, bytes, len);
        out->used += len;
    }
}

// --- JSON to CBOR --------------------------------------------------------------------------------

static size_t encode_head(const json_t *json, uint8_t head[HEAD_MAX])
{
    json_int_t number = json_integer_value(json);
    switch (json_typeof(json)) {
    case JSON_OBJECT:
        return cbor_encode_map_start(json_object_size(json), head, HEAD_MAX);
    case JSON_ARRAY:
        return cbor_encode_array_start(json_array_size(json), head, HEAD_MAX);
    case JSON_STRING:
        return cbor_encode_string_start(json_string_length(json), head, HEAD_MAX);
    case JSON_INTEGER:
        return number < 0 ? cbor_encode_negint((uint64_t)(-1 - number), head, HEAD_MAX)
                          : cbor_encode_uint((uint64_t)number, head, HEAD_MAX);
    case JSON_REAL:
        // Always encode a 64-bit double, as the Python implementation does. The packet then does
        // not grow when it is converted to MessagePack.
        return cbor_encode_double(json_real_value(json), head, HEAD_MAX);
    case JSON_TRUE:
    case JSON_FALSE:
        return cbor_encode_bool(json_is_true(json), head, HEAD_MAX);
    case JSON_NULL:
        break;
    }
    return cbor_encode_null(head, HEAD_MAX);
}

// Writes a JSON value as CBOR. No switch on the type is needed: Jansson's string, array and object
// accessors treat a value of another type as empty.
static void put_cbor(struct out *out, json_t *json, int depth, bool allow_maps)
{
    uint8_t head[HEAD_MAX];
    const char *key;
    json_t *item;
    size_t i;
    if (json_is_object(json) ? depth == 0 || !allow_maps : depth == 0 && json_is_array(json)) {
        out->has_failed = true;
        return;
    }
    put(out, head, encode_head(json, head));
    put(out, json_string_value(json), json_string_length(json));
    json_array_foreach(json, i, item)
    {
        put_cbor(out, item, depth - 1, allow_maps);
    }
    json_object_foreach(json, key, item)
    {
        put(out, head, cbor_encode_string_start(strlen(key), head, sizeof head));
        put(out, key, strlen(key));
        put_cbor(out, item, depth - 1, allow_maps);
    }
}

int cbor_json_encode(json_t *json, int max_depth, bool allow_maps, uint8_t *cbor, size_t size)
{
    struct out out = {.bytes = cbor, .size = size};
    put_cbor(&out, json, max_depth, allow_maps);
    return out.has_failed ? -1 : (int)out.used;
}

// --- CBOR to JSON --------------------------------------------------------------------------------

// The input is read token by token, because cbor_load() allocates whatever element count a header
// declares. The text is written directly, because a Jansson tree cannot hold all CBOR integers.
struct converter {
    const uint8_t *at;
    size_t len;
    enum cbor_json_style style;
    bool is_skipping; // inside a tagged item, which is read but not written
    struct out out;
};

static void put_item(struct converter *c, int depth);

static void put_text(struct converter *c, const char *text)
{
    put(&c->out, text, c->is_skipping ? 0 : strlen(text));
}

// Writes `scalar` and releases the reference. NULL, which Jansson returns for NaN, infinity and
// invalid UTF-8, makes the conversion fail.
static void put_scalar(struct converter *c, json_t *scalar)
{
    char *text = exact_json_dumps(scalar, 0);
    c->out.has_failed |= text == NULL;
    put_text(c, text != NULL ? text : "");
    free(text);
    json_decref(scalar);
}

// Writes `number`, or -1 - `number` if `is_negative`. CBOR's range is -2^64 to 2^64 - 1.
static void put_integer(struct converter *c, uint64_t number, bool is_negative)
{
    char text[24] = "-18446744073709551616";
    if (c->style == CBOR_JSON_VALUE && number > INT64_MAX) {
        put_scalar(c, json_real(is_negative ? -1 - (double)number : (double)number));
        return;
    }
    if (c->style == CBOR_JSON_PACKET) {
        snprintf(text, sizeof text, "%" PRId64, (int64_t)(is_negative ? ~number : number));
    } else if (!is_negative) {
        snprintf(text, sizeof text, "%" PRIu64, number);
    } else if (number < UINT64_MAX) {
        snprintf(text, sizeof text, "-%" PRIu64, number + 1);
    }
    put_text(c, text);
}

// Writes a byte string as hexadecimal text: "0a1b", or "h'0a1b'" in CBOR's diagnostic notation.
static void put_bytes(struct converter *c, const uint8_t *bytes, size_t len)
{
    static const char digits[] = "0123456789abcdef";
    put_text(c, c->style == CBOR_JSON_PACKET ? "\"" : "\"h'");
    for (size_t i = 0; i < len; i++) {
        put_text(c, (char[]){digits[bytes[i] >> 4], digits[bytes[i] & 15], '\0'});
    }
    put_text(c, c->style == CBOR_JSON_PACKET ? "\"" : "'\"");
}

// Writes a map key, which JSON requires to be a string. In a shared object, any other key is
// quoted: 1 becomes "1". A packet's key ends at a NUL, which many JSON parsers refuse in keys.
static void put_key(struct converter *c, int depth)
{
    size_t start = c->out.used;
    put_item(c, depth);
    if (c->out.has_failed || c->is_skipping) {
        return;
    }
    const char *text = (const char *)c->out.bytes + start;
    size_t len = c->out.used - start;
    if (c->style == CBOR_JSON_PACKET) {
        json_t *key = json_loadb(text, len, JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);
        c->out.used = start;
        put_scalar(c, json_string(json_string_value(key)));
        json_decref(key);
    } else if (text[0] != '"') {
        c->out.used = start;
        put_scalar(c, json_stringn(text, len));
    }
}

// Consumes the byte that ends a container of indefinite length, if that byte comes next.
static bool read_break(struct converter *c)
{
    bool is_break = c->len > 0 && c->at[0] == BREAK;
    c->at += is_break;
    c->len -= is_break;
    return is_break;
}

// Writes an array or a map with `*count` elements, or up to a break if `count` is NULL.
static void put_container(struct converter *c, bool is_map, const uint64_t *count, int depth)
{
    const char *comma = c->style == CBOR_JSON_VALUE ? "," : ", ";
    c->out.has_failed |= is_map && c->style == CBOR_JSON_VALUE;
    put_text(c, is_map ? "{" : "[");
    for (uint64_t i = 0; !c->out.has_failed && (count != NULL ? i < *count : !read_break(c)); i++) {
        put_text(c, i > 0 ? comma : "");
        if (is_map) {
            put_key(c, depth);
            put_text(c, ": ");
        }
        put_item(c, depth);
    }
    put_text(c, is_map ? "}" : "]");
}

// Writes one of the items that only CBOR_JSON_OBJECT accepts. `first` is the item's first byte.
static void put_rare_item(struct converter *c, uint8_t first, int depth)
{
    bool was_skipping = c->is_skipping;
    if (first == INDEFINITE_ARRAY || first == INDEFINITE_MAP ||
        (was_skipping && (first == CHUNKED_BYTES || first == CHUNKED_TEXT))) {
        put_container(c, first == INDEFINITE_MAP, NULL, depth);
    } else if (first >= TAG_FIRST && first <= TAG_LAST) {
        c->is_skipping = true;
        put_item(c, depth);
        c->is_skipping = was_skipping;
        put_text(c, "null");
    } else {
        c->out.has_failed |= first != UNDEFINED;
        put_text(c, "null");
    }
}

// Converts the next item, which may have `depth` levels, counting the item itself.
static void put_item(struct converter *c, int depth)
{
    struct cbor_token token;
    size_t used;
    if (c->out.has_failed || depth == 0 || !cbor_read_token(c->at, c->len, &token, &used)) {
        c->out.has_failed = true;
        return;
    }
    uint8_t first = c->at[0];
    c->at += used;
    c->len -= used;
    switch (token.kind) {
    case TOKEN_UINT:
    case TOKEN_NINT:
        put_integer(c, token.number, token.kind == TOKEN_NINT);
        break;
    case TOKEN_FLOAT:
        put_scalar(c, json_real(c->is_skipping ? 0 : token.real)); // a skipped item may hold NaN
        break;
    case TOKEN_BYTES:
        put_bytes(c, token.bytes, token.len);
        break;
    case TOKEN_TEXT:
        put_scalar(c, json_stringn((const char *)token.bytes, token.len));
        break;
    case TOKEN_ARRAY:
    case TOKEN_MAP:
        put_container(c, token.kind == TOKEN_MAP, &token.number, depth - 1);
        break;
    case TOKEN_BOOL:
        put_text(c, token.truth ? "true" : "false");
        break;
    case TOKEN_NULL:
        put_text(c, "null");
        break;
    case TOKEN_UNSUPPORTED:
        c->out.has_failed |= c->style != CBOR_JSON_OBJECT;
        put_rare_item(c, first, depth - 1);
        break;
    }
}

int cbor_json_decode(const uint8_t *cbor, size_t len, enum cbor_json_style style, char *json,
                     size_t size)
{
    struct converter c = {
        .at = cbor, .len = len, .style = style, .out = {.bytes = (uint8_t *)json, .size = size}};
    if (len == 0 && style == CBOR_JSON_OBJECT) {
        put_text(&c, "null");
    } else {
        put_item(&c, style == CBOR_JSON_PACKET ? PACKET_DEPTH_MAX : DEPTH_MAX);
    }
    put(&c.out, "", 1);
    if (c.out.has_failed && size > 0) {
        json[0] = '\0';
    }
    return c.out.has_failed ? -1 : (int)c.out.used - 1;
}
