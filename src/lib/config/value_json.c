// SPDX-License-Identifier: MIT
// Parses the JSON text of a node's value, which breaks ties in leader elections.
#include "value_json.h"
#include "base/format/cbor_json.h"
#include "core/base/value.h"

#include <stdio.h>

int json_value_to_cbor(const char *json, uint8_t *buffer, size_t size, size_t *len,
                       char *error_text, size_t error_size)
{
    json_error_t error;
    json_t *item = json_loads(json, JSON_DECODE_ANY | JSON_ALLOW_NUL, &error);
    if (item == NULL) {
        snprintf(error_text, error_size, "a value must be JSON: %s", error.text);
        return -1;
    }
    int used = cbor_json_encode(item, VALUE_MAX_DEPTH, false, buffer, size);
    json_decref(item);
    if (used < 0) {
        snprintf(error_text, error_size,
                 "a value must be null, true, false, a number, a string, or an array of these, not "
                 "nested deeper than %d, at most %zu bytes as CBOR",
                 VALUE_MAX_DEPTH, size);
        return -1;
    }
    *len = (size_t)used;
    return 0;
}
