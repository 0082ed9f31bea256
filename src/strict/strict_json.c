// SPDX-License-Identifier: MIT
// Converts the values of shared objects between JSON and CBOR.
#include "asyncactor/strict.h"
#include "format/exact_json.h"

#include <cbor.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { HEAD_MAX = 9 }; // the maximum size of a CBOR item's header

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
        return cbor_encode_double(json_real_value(json), head, HEAD_MAX);
    case JSON_TRUE:
    case JSON_FALSE:
        return cbor_encode_bool(json_is_true(json), head, HEAD_MAX);
    case JSON_NULL:
        break;
    }
    return cbor_encode_null(head, HEAD_MAX);
}

// Jansson's accessors treat a value of another type as empty, so only the matching content is
// written.
static void put_cbor(struct out *out, json_t *json)
{
    uint8_t head[HEAD_MAX];
    const char *key;
    json_t *item;
    size_t i;
    put(out, head, encode_head(json, head));
    put(out, json_string_value(json), json_string_length(json));
    json_array_foreach(json, i, item)
    {
        put_cbor(out, item);
    }
    json_object_foreach(json, key, item)
    {
        put(out, head, cbor_encode_string_start(strlen(key), head, sizeof head));
        put(out, key, strlen(key));
        put_cbor(out, item);
    }
}

int actor_json_to_cbor(const char *json, void *bytes, size_t size)
{
    struct out out = {.bytes = bytes, .size = size};
    json_t *item = json_loads(json, JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);
    if (item == NULL) {
        return ACTOR_EINVAL;
    }
    put_cbor(&out, item);
    json_decref(item);
    return out.has_failed ? ACTOR_EINVAL : (int)out.used;
}

// --- CBOR to JSON --------------------------------------------------------------------------------

static void put_json(struct out *out, const cbor_item_t *item);

static void put_text(struct out *out, const char *text)
{
    put(out, text, strlen(text));
}

// Consumes `scalar`, which is NULL for NaN, infinity and invalid UTF-8.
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

// CBOR's integers range from -2^64 to 2^64 - 1, beyond those of Jansson.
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

// JSON has no byte strings; h'0a1b' is CBOR's diagnostic notation.
static void put_bytes(struct out *out, const cbor_item_t *item)
{
    put_text(out, "\"h'");
    for (size_t i = 0; i < cbor_bytestring_length(item); i++) {
        char digits[3];
        snprintf(digits, sizeof digits, "%02x", cbor_bytestring_handle(item)[i]);
        put_text(out, digits);
    }
    put_text(out, "'\"");
}

// A key that is not a string becomes the string of its JSON text.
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
        put_bytes(out, item);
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

int actor_cbor_to_json(const void *bytes, size_t len, char *json, size_t size)
{
    struct out out = {.bytes = (uint8_t *)json, .size = size};
    struct cbor_load_result result;
    cbor_item_t *item = len > 0 ? cbor_load(bytes, len, &result) : NULL;
    if (item != NULL) {
        put_json(&out, item);
        cbor_decref(&item);
    } else {
        out.has_failed = len > 0;
        put_text(&out, "null");
    }
    put(&out, "", 1);
    return out.has_failed ? ACTOR_EINVAL : (int)out.used - 1;
}
