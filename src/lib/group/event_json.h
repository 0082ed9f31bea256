// SPDX-License-Identifier: MIT
// Values and events as JSON.
#ifndef LIB_GROUP_EVENT_JSON_H
#define LIB_GROUP_EVENT_JSON_H

#include <stddef.h>
#include <stdint.h>

// Encodes a JSON value as at most `size` bytes of CBOR. The value must be null, a boolean, a finite
// number, a string, or an array of these. Returns 0, or -1 with a message in `why`.
int json_value_to_cbor(const char *json, uint8_t *buffer, size_t size, size_t *len, char *why,
                       size_t why_size);

// Writes as JSON a value that codec_check_value() has accepted. A byte string becomes the text
// "h'0a1b'". Returns 0, or -1 if `size` is too small or memory runs out.
int json_value_from_cbor(const uint8_t *cbor, size_t len, char *buffer, size_t size);

#endif
