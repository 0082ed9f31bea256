// SPDX-License-Identifier: MIT
// Error messages for SQLite's result codes.
#ifndef STRICT_STORAGE_ERROR_TEXT_H
#define STRICT_STORAGE_ERROR_TEXT_H

#include <sqlite3.h>
#include <stddef.h>

// Returns what a primary result code means for a store.
const char *error_text_meaning(int code);
// Writes that meaning followed by SQLite's own message. `code` is the result of a call on `handle`.
void error_text_format(sqlite3 *handle, int code, char *errmsg, size_t errmsg_size);

#endif
