// SPDX-License-Identifier: MIT
// Translates SQLite errors into messages for the operator.
#ifndef STRICT_STORAGE_FAULT_H
#define STRICT_STORAGE_FAULT_H

#include <sqlite3.h>
#include <stddef.h>

// Writes an explanation followed by SQLite's own message. `code` is the result of a call on
// `handle`.
void database_format_error(sqlite3 *handle, int code, char *why, size_t why_size);

#endif
