// SPDX-License-Identifier: MIT
// Parses the JSON of a watched device. A will must count whatever its other strings hold.
#ifndef DAEMON_DEVICES_RULES_WATCH_JSON_H
#define DAEMON_DEVICES_RULES_WATCH_JSON_H

#include <jansson.h>

enum { WATCH_PAYLOAD_MAX_BYTES = 16384 };

// Returns the value, which the caller frees, or NULL if the payload is malformed or too large. All
// numbers are reals. Strings lose their NULs, and get a ? for whatever else is no character.
json_t *watch_json_parse(const char *payload, size_t len);

#endif
