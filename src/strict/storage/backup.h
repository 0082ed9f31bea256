// SPDX-License-Identifier: MIT
// Incremental online backup of an SQLite database. Every call blocks.
#ifndef STRICT_STORAGE_BACKUP_H
#define STRICT_STORAGE_BACKUP_H

#include <sqlite3.h>

struct backup;

// Returns NULL if memory runs out. The other functions accept NULL, and backup_step() then fails.
struct backup *backup_new(const char *file);

// Copies the next pages. Returns 1 if pages remain, 0 once the file is complete and durable, or -1
// on error (see backup_error()). All writes to the source must go through the handle `from`.
int backup_step(struct backup *copy, sqlite3 *from);
const char *backup_error(const struct backup *copy);
void backup_free(struct backup *copy); // frees the backup, and deletes its file if incomplete

#endif
