// SPDX-License-Identifier: MIT
// How many names have each value of each tag, and how many of those are missing.
#ifndef DAEMON_API_TAG_COUNTS_H
#define DAEMON_API_TAG_COUNTS_H

#include "daemon/register/register_query.h"

// `counts` begins as an empty object. `tags` are those of the name, or NULL.
void tag_counts_add(struct json_t *counts, const struct name_view *view, struct json_t *tags);

// Returns a new array, as `tags` in doc/api.md.
struct json_t *tag_counts_json(struct json_t *counts);

#endif
