// SPDX-License-Identifier: MIT
#include "format/cbor_json.h"

#include "format/cbor_reader.h"
#include "format/exact_json.h"

#include <cbor.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    HEAD_MAX = 9, // the maximum size of a CBOR item's header
    PACKET_DEPTH_MAX = 8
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

// --- CBOR to JSON: values and packets ------------------------------------------------------------

// Input from the network is read token by token, because cbor_load() allocates whatever element
// count a header declares.
struct input {
    const uint8_t *at;
    size_t len;
    bool is_packet; // true: the style is CBOR_JSON_PACKET; false: CBOR_JSON_VALUE
};

static json_t *build(struct input *in, int depth);

static json_t *build_integer(const struct input *in, uint64_t number, bool is_negative)
{
    if (number > INT64_MAX && !in->is_packet) {
        return json_real(is_negative ? -1 - (double)number : (double)number);
    }
    return json_integer(is_negative ? -1 - (json_int_t)number : (json_int_t)number);
}

// Converts a byte string to hexadecimal text: 0a1b, or h'0a1b' in CBOR's diagnostic notation.
static json_t *build_bytes(const uint8_t *bytes, size_t len, bool is_diagnostic)
{
    static const char digits[] = "0123456789abcdef";
    char *text = malloc(2 * len + 3);
    if (text == NULL) {
        return NULL;
    }
    text[0] = 'h';
    text[1] = text[2 * len + 2] = '\'';
    for (size_t i = 0; i < len; i++) {
        text[2 * i + 2] = digits[bytes[i] >> 4];
        text[2 * i + 3] = digits[bytes[i] & 15];
    }
    json_t *json =
        is_diagnostic ? json_stringn(text, 2 * len + 3) : json_stringn(text + 2, 2 * len);
    free(text);
    return json;
}

static json_t *build_array(struct input *in, uint64_t count, int depth)
{
    json_t *array = json_array();
    for (uint64_t i = 0; i < count; i++) {
        if (json_array_append_new(array, build(in, depth)) != 0) {
            json_decref(array);
            return NULL;
        }
    }
    return array;
}

static json_t *build_map(struct input *in, uint64_t count, int depth)
{
    json_t *map = json_object();
    for (uint64_t i = 0; i < count; i++) {
        json_t *key = build(in, depth);
        int error = json_is_string(key)
                        ? json_object_set_new(map, json_string_value(key), build(in, depth))
                        : -1;
        json_decref(key);
        if (error != 0) {
            json_decref(map);
            return NULL;
        }
    }
    return map;
}

// Returns NULL on failure. Jansson rejects NaN, infinity and invalid UTF-8.
static json_t *build(struct input *in, int depth)
{
    struct cbor_token token;
    size_t used;
    if (depth == 0 || !cbor_read_token(in->at, in->len, &token, &used)) {
        return NULL;
    }
    in->at += used;
    in->len -= used;
    switch (token.kind) {
    case TOKEN_UINT:
    case TOKEN_NINT:
        return build_integer(in, token.number, token.kind == TOKEN_NINT);
    case TOKEN_FLOAT:
        return json_real(token.real);
    case TOKEN_BYTES:
        return build_bytes(token.bytes, token.len, !in->is_packet);
    case TOKEN_TEXT:
        return json_stringn((const char *)token.bytes, token.len);
    case TOKEN_ARRAY:
        return build_array(in, token.number, depth - 1);
    case TOKEN_MAP:
        return in->is_packet ? build_map(in, token.number, depth - 1) : NULL;
    case TOKEN_BOOL:
        return json_boolean(token.truth);
    case TOKEN_NULL:
        return json_null();
    case TOKEN_UNSUPPORTED:
        break;
    }
    return NULL;
}

// --- CBOR to JSON: shared objects ----------------------------------------------------------------

// The text is written directly, because a Jansson tree cannot hold all integers or duplicate keys.
static void put_json(struct out *out, const cbor_item_t *item);

static void put_text(struct out *out, const char *text)
{
    put(out, text, strlen(text));
}

// Writes `scalar` and releases the reference. NULL, which Jansson returns for NaN, infinity and
// invalid UTF-8, makes the conversion fail.
static void put_scalar(struct out *out, json_t *scalar)
{
    char *text = exact_json_dumps(scalar, 0);
    if (text != NULL) {
        put_text(out, text);
    } else {
        out->has_failed = true;
    }
    free(text);
    json_decref(scalar);
}

// Formats an integer without Jansson, which cannot hold CBOR's range of -2^64 to 2^64 - 1.
static void put_integer(struct out *out, const cbor_item_t *item)
{
    char text[24] = "-18446744073709551616";
    uint64_t number = cbor_get_int(item);
    if (cbor_isa_uint(item)) {
        snprintf(text, sizeof text, "%" PRIu64, number);
    } else if (number < UINT64_MAX) {
        snprintf(text, sizeof text, "-%" PRIu64, number + 1);
    }
    put_text(out, text);
}

// Writes a map key. JSON keys must be strings, so any other key is quoted: 1 becomes "1".
static void put_key(struct out *out, const cbor_item_t *key)
{
    size_t start = out->used;
    put_json(out, key);
    if (!out->has_failed && out->bytes[start] != '"') {
        json_t *quoted = json_stringn((const char *)out->bytes + start, out->used - start);
        out->used = start;
        put_scalar(out, quoted);
    }
}

static void put_map(struct out *out, const cbor_item_t *item)
{
    const struct cbor_pair *pairs = cbor_map_handle(item);
    put_text(out, "{");
    for (size_t i = 0; i < cbor_map_size(item); i++) {
        put_text(out, i > 0 ? ", " : "");
        put_key(out, pairs[i].key);
        put_text(out, ": ");
        put_json(out, pairs[i].value);
    }
    put_text(out, "}");
}

static void put_array(struct out *out, const cbor_item_t *item)
{
    put_text(out, "[");
    for (size_t i = 0; i < cbor_array_size(item); i++) {
        put_text(out, i > 0 ? ", " : "");
        put_json(out, cbor_array_handle(item)[i]);
    }
    put_text(out, "]");
}

static void put_simple(struct out *out, const cbor_item_t *item)
{
    if (!cbor_float_ctrl_is_ctrl(item)) {
        put_scalar(out, json_real(cbor_float_get_float(item)));
    } else if (cbor_is_bool(item)) {
        put_text(out, cbor_get_bool(item) ? "true" : "false");
    } else {
        put_text(out, "null");
    }
}

static bool is_chunked(const cbor_item_t *item)
{
    return (cbor_isa_string(item) && cbor_string_is_indefinite(item)) ||
           (cbor_isa_bytestring(item) && cbor_bytestring_is_indefinite(item));
}

static void put_json(struct out *out, const cbor_item_t *item)
{
    out->has_failed = out->has_failed || is_chunked(item);
    if (out->has_failed) {
        return;
    }
    switch (cbor_typeof(item)) {
    case CBOR_TYPE_UINT:
    case CBOR_TYPE_NEGINT:
        put_integer(out, item);
        return;
    case CBOR_TYPE_BYTESTRING:
        put_scalar(out,
                   build_bytes(cbor_bytestring_handle(item), cbor_bytestring_length(item), true));
        return;
    case CBOR_TYPE_STRING:
        put_scalar(out,
                   json_stringn((const char *)cbor_string_handle(item), cbor_string_length(item)));
        return;
    case CBOR_TYPE_ARRAY:
        put_array(out, item);
        return;
    case CBOR_TYPE_MAP:
        put_map(out, item);
        return;
    case CBOR_TYPE_TAG:
        put_text(out, "null");
        return;
    case CBOR_TYPE_FLOAT_CTRL:
        put_simple(out, item);
        return;
    }
}

static int decode_object(const uint8_t *cbor, size_t len, char *json, size_t size)
{
    struct out out = {.bytes = (uint8_t *)json, .size = size};
    struct cbor_load_result result;
    cbor_item_t *item = len > 0 ? cbor_load(cbor, len, &result) : NULL;
    if (item != NULL) {
        put_json(&out, item);
        cbor_decref(&item);
    } else {
        out.has_failed = len > 0;
        put_text(&out, "null");
    }
    put(&out, "", 1);
    return out.has_failed ? -1 : (int)out.used - 1;
}

int cbor_json_decode(const uint8_t *cbor, size_t len, enum cbor_json_style style, char *json,
                     size_t size)
{
    if (style == CBOR_JSON_OBJECT) {
        return decode_object(cbor, len, json, size);
    }
    struct input in = {.at = cbor, .len = len, .is_packet = style == CBOR_JSON_PACKET};
    json_t *tree = build(&in, in.is_packet ? PACKET_DEPTH_MAX : INT_MAX);
    int used = exact_json_write(tree, in.is_packet ? 0 : JSON_COMPACT, json, size);
    json_decref(tree);
    return used;
}
