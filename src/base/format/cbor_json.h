// SPDX-License-Identifier: MIT
// Converts between CBOR and JSON.
#ifndef BASE_FORMAT_CBOR_JSON_H
#define BASE_FORMAT_CBOR_JSON_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum cbor_json_style {
    // The style for a node's value, which breaks ties in leader elections. The
    // output has no spaces, and maps are rejected. A byte string becomes "h'0a1b'", and an integer
    // beyond 64 signed bits becomes a double.
    CBOR_JSON_VALUE,
    // The style for an untrusted packet, nested at most 8 levels deep. A byte string becomes
    // "0a1b", and an integer beyond
    // 64 signed bits wraps around. Keys must be strings.
    CBOR_JSON_PACKET,
    // The style for the value of a replicated object. Integers stay exact, and a byte string
    // becomes "h'0a1b'". Keys
    // of any type become strings. A tagged item, `undefined` and empty input become null.
    CBOR_JSON_OBJECT
};

// Writes the first item of `cbor` as JSON text with a NUL. Returns the length of the text, or -1 if
// the item is malformed, the style cannot represent it, `size` is too small, or memory is short.
int cbor_json_decode(const uint8_t *cbor, size_t len, enum cbor_json_style style, char *json,
                     size_t size);

// Writes `json` as CBOR. Returns the length, or -1 if `size` is too small, arrays and maps are
// nested deeper than `max_depth`, or `json` contains a map without `allow_maps`.
int cbor_json_encode(json_t *json, int max_depth, bool allow_maps, uint8_t *cbor, size_t size);

#endif
