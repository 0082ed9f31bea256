// SPDX-License-Identifier: MIT
// Converts a node's value, which breaks ties in leader elections, from JSON to CBOR.
#ifndef LIB_CONFIG_VALUE_JSON_H
#define LIB_CONFIG_VALUE_JSON_H

#include <stddef.h>
#include <stdint.h>

// Encodes a JSON value as at most `size` bytes of CBOR. The value must be null, a boolean, a finite
// number, a string, or an array of these. Returns 0, or -1 with a message in `error_text`.
int json_value_to_cbor(const char *json, uint8_t *buffer, size_t size, size_t *len,
                       char *error_text, size_t error_size);

#endif
