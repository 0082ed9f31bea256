// SPDX-License-Identifier: MIT
// Converts arbitrary CBOR to JSON, with a limit on the depth.
#include "raw.h"

#include "format/exact_json.h"
#include "wire/item.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>

enum { DEPTH_MAX = 8 };

static json_t *read_any(struct reader *reader, int depth);

static json_t *read_array(struct reader *reader, uint64_t count, int depth)
{
    json_t *array = json_array();
    for (uint64_t i = 0; i < count; i++) {
        if (json_array_append_new(array, read_any(reader, depth)) != 0) {
            json_decref(array);
            return NULL;
        }
    }
    return array;
}

static json_t *read_map(struct reader *reader, uint64_t count, int depth)
{
    json_t *map = json_object();
    for (uint64_t i = 0; i < count; i++) {
        json_t *key = read_any(reader, depth);
        int error = json_is_string(key)
                        ? json_object_set_new(map, json_string_value(key), read_any(reader, depth))
                        : -1;
        json_decref(key);
        if (error != 0) {
            json_decref(map);
            return NULL;
        }
    }
    return map;
}

static json_t *write_bytes(const struct item *item)
{
    char *text = malloc(2 * item->len + 1);
    json_t *json = NULL;
    if (text != NULL) {
        for (size_t i = 0; i < item->len; i++) {
            sprintf(text + 2 * i, "%02x", item->bytes[i]);
        }
        json = json_stringn(text, 2 * item->len);
    }
    free(text);
    return json;
}

static json_t *read_any(struct reader *reader, int depth)
{
    if (depth == 0 || read_item(reader) != DROP_NONE) {
        return NULL;
    }
    const struct item item = reader->item;
    switch (item.kind) {
    case KIND_UINT:
        return json_integer((json_int_t)item.number);
    case KIND_NINT:
        return json_integer(-1 - (json_int_t)item.number);
    case KIND_FLOAT:
        return json_real(item.real);
    case KIND_BYTES:
        return write_bytes(&item);
    case KIND_TEXT:
        return json_stringn((const char *)item.bytes, item.len);
    case KIND_ARRAY:
        return read_array(reader, item.number, depth - 1);
    case KIND_MAP:
        return read_map(reader, item.number, depth - 1);
    case KIND_BOOL:
        return json_boolean(item.truth);
    case KIND_NULL:
        return json_null();
    }
    return NULL;
}

bool raw_json(const uint8_t *cbor, size_t len, char *json, size_t size)
{
    struct reader reader = {.at = cbor, .end = cbor + len};
    json_t *whole = read_any(&reader, DEPTH_MAX);
    int used = exact_json_write(whole, 0, json, size);
    json_decref(whole);
    return used >= 0;
}
