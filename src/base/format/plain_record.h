// SPDX-License-Identifier: MIT
// The part of a node's metadata that may be published without encryption although the node has a
// key (rule K6).
#ifndef BASE_FORMAT_PLAIN_RECORD_H
#define BASE_FORMAT_PLAIN_RECORD_H

// Returns the JSON object `about` with only those fields, in their order. The caller frees the
// text. Returns NULL if memory runs out.
char *plain_record(const char *about);

#endif
