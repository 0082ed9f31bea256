// SPDX-License-Identifier: MIT
// The in-memory copy of the store's named values (small key-value metadata). A zero-initialized
// struct is empty.
#ifndef STRICT_REPLICA_NAMED_VALUES_H
#define STRICT_REPLICA_NAMED_VALUES_H

#include "strict/storage/store.h"

struct named_values {
    // All values; the first `changed` of them have yet to be written to the store.
    struct store_value *list;
    size_t count, changed;
};

// Returns NULL if the name has no value. The value's bytes are followed by a NUL.
const struct store_value *named_values_find(const struct named_values *values, const char *name);
// Copies a value, or deletes it if `data` is NULL, and records the change if there is one. Returns
// false if memory runs out.
bool named_values_set(struct named_values *values, const struct store_value *value);
void named_values_free(struct named_values *values);

#endif
