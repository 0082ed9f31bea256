// SPDX-License-Identifier: MIT
// JSON text in which every double reads back exactly and has no needless digits. Jansson uses one
// precision for a whole document: 15 digits lose bits, and 17 print 0.1 as 0.10000000000000001.
#ifndef BASE_FORMAT_EXACT_JSON_H
#define BASE_FORMAT_EXACT_JSON_H

#include <jansson.h>
#include <stddef.h>

// Like json_dumps() with JSON_ENCODE_ANY; `flags` must not set a precision. The caller frees the
// text. Returns NULL if `json` is NULL or memory is short.
char *exact_json_dumps(const json_t *json, size_t flags);

// Writes the same text and a NUL into `buffer`. Returns the length, or -1 on failure or overflow.
int exact_json_write(const json_t *json, size_t flags, char *buffer, size_t size);

#endif
