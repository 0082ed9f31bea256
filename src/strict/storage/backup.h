// SPDX-License-Identifier: MIT
// Incremental online backup of an SQLite database. Every call blocks.
#ifndef STRICT_COPY_H
#define STRICT_COPY_H

#include <sqlite3.h>

struct copy;

// Returns NULL if memory runs out. The other functions accept NULL, and copy_more() then fails.
struct copy *copy_new(const char *file);

// Copies the next pages. Returns 1 if pages remain, 0 once the file is complete and durable, or -1
// on error (see copy_why()). All writes to the source must go through the handle `from`.
int copy_more(struct copy *copy, sqlite3 *from);
const char *copy_why(const struct copy *copy);
void copy_free(struct copy *copy); // deletes an incomplete file

#endif
