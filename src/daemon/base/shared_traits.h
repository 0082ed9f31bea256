// SPDX-License-Identifier: MIT
// What missing names have in common, for alerts and for the history. A trait is a tag or the
// version, as it stands in the compact JSON of a name's details: "KEY":"VALUE". Traits are compared
// in that form, since parsing a large fleet's details would stall the loop.
#ifndef DAEMON_BASE_SHARED_TRAITS_H
#define DAEMON_BASE_SHARED_TRAITS_H

#include "base/os/buffer.h"

#include <jansson.h>

enum { TRAIT_BYTES = 256 };

// Set `rest` to the details, or to NULL.
struct traits {
    const char *rest;
    char text[TRAIT_BYTES];
};

// Moves the next trait to `text`. Returns false after the last one.
bool traits_next(struct traits *traits);

// Returns the object `tags` within compact JSON and its length, or NULL.
const char *traits_find_tags(const char *details, size_t *len);

// Returns a new object with the trait's `key` and `value`, or NULL.
json_t *trait_json(const char *text);

// A quick test before traits_read_gateway(). `details` may be NULL.
bool traits_may_have_gateway(const char *details);

// Copies the value of the label `via`, or returns false if there is none. `details` may be NULL.
bool traits_read_gateway(const char *details, char gateway[TRAIT_BYTES]);

// The names that have a trait.
struct trait_count {
    const char *text;
    uint32_t present, missing;
    uint32_t fresh; // those of the missing that have left together, and are news
    uint32_t link;  // for the caller
};

// The rule: whether "all MISSING with KEY=VALUE" describes the fresh names.
bool trait_is_shared(const struct trait_count *count);

// Zero-initialize.
struct trait_census {
    json_t *numbers;
    struct buffer counts;
};

// These return NULL if the trait is absent, or if out of memory. A count is valid until the next
// addition, and its text as long as the census.
struct trait_count *trait_census_find(const struct trait_census *census, const char *text);
struct trait_count *trait_census_add(struct trait_census *census, const char *text);

// Returns the counts in the order of their addition, and NULL after the last.
struct trait_count *trait_census_at(const struct trait_census *census, size_t number);

void trait_census_free(struct trait_census *census);

#endif
