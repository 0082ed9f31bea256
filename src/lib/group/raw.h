// SPDX-License-Identifier: MIT
// Converts any packet to JSON without interpreting it, for debugging and for the `raw` event.
#ifndef LIB_GROUP_RAW_H
#define LIB_GROUP_RAW_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

// Writes a CBOR packet as JSON; byte strings become hexadecimal text. Returns false if the packet
// is malformed or nested too deeply, or if `size` is too small.
bool raw_json(const uint8_t *cbor, size_t len, char *json, size_t size);

#endif
