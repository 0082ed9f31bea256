// SPDX-License-Identifier: MIT
// The store's SQLite file and its transactions. Every call blocks until its writes are durable.
// Only one thread may use a database at a time.
//
// Rows that a snapshot makes obsolete are ignored at once, and later transactions delete them a few
// at a time so that no transaction takes long.
#ifndef STRICT_STORAGE_DATABASE_H
#define STRICT_STORAGE_DATABASE_H

#include "store.h"

#include <sqlite3.h>

struct database;

// Opens, migrates or creates the database file. Returns the same results as store_open().
int database_open(struct database **database, const char *file, struct store_metadata *me,
                  struct store_snapshot *snapshot, char *errmsg, size_t errmsg_size);

// These functions return false on error (see database_error()). After an error they always fail.
bool database_read_log(struct database *database,
                       void (*on_entry)(void *context, const struct store_entry *entry),
                       void *context);
bool database_read_snapshot(struct database *database,
                            void (*on_part)(void *context, const uint8_t *bytes, size_t len),
                            void *context);
bool database_read_values(struct database *database,
                          void (*on_value)(void *context, const struct store_value *value),
                          void *context);
bool database_write(struct database *database, const struct store_batch *batch);
// Writes the snapshot chunk that starts at offset `*done`, and advances `*done`.
bool database_write_snapshot_chunk(struct database *database, const uint8_t *bytes, size_t len,
                                   size_t *done);

// Erases the member id and the member-specific metadata from a copy of a backup, so that a new
// member can use it; see store_restore().
bool database_disown(struct database *database);
// Deletes some obsolete rows or shrinks the file: one step of store_tidy().
bool database_tidy(struct database *database, uint64_t needed_bytes, bool *is_done);

// database_needs_checkpoint() returns whether the write-ahead log (WAL) is due for a checkpoint.
// database_checkpoint() runs the checkpoint.
bool database_needs_checkpoint(const struct database *database);
bool database_checkpoint(struct database *database);

// See store_is_behind().
bool database_is_behind(const struct database *database);
// Returns the descriptor of the commit mark, which any thread may flush while the database is open.
int database_mark_fd(const struct database *database);

// Returns whether the last error was caused by corrupt file content.
bool database_is_damaged(const struct database *database);
const char *database_error(const struct database *database);
// Returns the SQLite handle, for making backups.
sqlite3 *database_handle(const struct database *database);
void database_close(struct database *database);

#endif
