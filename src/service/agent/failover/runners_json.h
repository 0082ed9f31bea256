// SPDX-License-Identifier: MIT
// The `runners:` message of rule L10.
#ifndef SERVICE_AGENT_FAILOVER_RUNNERS_JSON_H
#define SERVICE_AGENT_FAILOVER_RUNNERS_JSON_H

#include "service/rules/placer.h"

#include <jansson.h>

// Omits names, and then texts, as far as necessary. Returns the length, or 0 if it does not fit.
size_t runners_json_encode(const struct announcement *status, char *text, size_t size);

// Returns false for any other or an invalid payload.
bool runners_json_decode(const void *payload, size_t len, struct announcement *status);

// Returns the JSON value that follows the prefix, or NULL for any other message.
json_t *runners_json_parse(const void *payload, size_t len, const char *prefix);

// Returns a new array with the names of a host's runners.
json_t *runners_names(const char *names);

#endif
