// SPDX-License-Identifier: MIT
// Lowercase hexadecimal encoding.
#ifndef RECORD_HEX_H
#define RECORD_HEX_H

#include <stddef.h>
#include <stdint.h>

// Returns a string that the caller must free(), or NULL if out of memory.
char *hex_from_bytes(const uint8_t *bytes, size_t len);

// Returns the number of decoded bytes, or SIZE_MAX if `text` is not lowercase hex or decodes to
// more than `size` bytes.
size_t hex_to_bytes(const char *text, uint8_t *bytes, size_t size);

#endif
