// SPDX-License-Identifier: MIT
// Replaces a store file atomically with one that was prepared beside it. Every call blocks.
#ifndef STRICT_STORAGE_REPLACE_H
#define STRICT_STORAGE_REPLACE_H

#include "store.h"

// Renames the file to FILE.damaged, and puts a new store with only `batch` in its place. Returns
// false with a message in `errmsg`; the file is then still in place.
bool replace_damaged(const char *file, const struct store_batch *batch, char *errmsg,
                     size_t errmsg_size);

#endif
