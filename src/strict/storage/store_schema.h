// SPDX-License-Identifier: MIT
// The tables of a store, their checksums, and the migration from earlier formats.
//
// `me` and `snapshot` have one row each, `log` has one row per entry, `part` holds snapshot data in
// chunks, and `meta` holds the named values. The last column of every row is `sum`, the SQL
// function checksum() of the other columns in their order.
#ifndef STRICT_STORAGE_STORE_SCHEMA_H
#define STRICT_STORAGE_STORE_SCHEMA_H

#include <sqlite3.h>

enum {
    SCHEMA_APPLICATION = 0x61637453, // "actS", the application id in the SQLite file header
    SCHEMA_FORMAT = 2,               // the current store format; release 0.2.0 wrote format 1
    // The page size is small because a transaction writes whole pages, and even a small transaction
    // changes about four of them.
    SCHEMA_PAGE_BYTES = 1024,
};

// SQL texts. schema_create and schema_migrate run inside a transaction.
extern const char schema_create[];   // creates the tables of store format 1 in an empty file
extern const char schema_migrate[];  // converts format 1 to SCHEMA_FORMAT
extern const char schema_reformat[]; // rewrites a file with the page size of SCHEMA_FORMAT
// A query that returns 1 if the table definitions match SCHEMA_FORMAT.
extern const char schema_verify[];

// Defines checksum() for a connection. Returns an SQLite result code.
int schema_define_checksum(sqlite3 *handle);

#endif
