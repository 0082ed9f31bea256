// SPDX-License-Identifier: MIT
// The SQL that creates and migrates a store, and the checksum of a row.
#include "store_schema.h"

#include "base/util/byte_order.h"
#include "base/util/hash.h"

#include <stdbool.h>

// The SQL that creates the tables. The table `part` holds snapshot data in chunks. In the table
// `snapshot`, `first` is the row of the current snapshot's first chunk and `bytes` its total size;
// chunks before that row are obsolete.
const char schema_create[] =
    "CREATE TABLE me (id INTEGER, cluster INTEGER, promise INTEGER, term INTEGER, vote INTEGER);"
    "CREATE TABLE log (i INTEGER PRIMARY KEY, term INTEGER, kind INTEGER, data BLOB);"
    "CREATE TABLE snapshot (i INTEGER, term INTEGER, members BLOB, first INTEGER, bytes INTEGER);"
    "CREATE TABLE part (i INTEGER PRIMARY KEY, data BLOB);"
    "INSERT INTO me VALUES (0, 0, 0, 0, 0);"
    "INSERT INTO snapshot VALUES (0, 0, x'', 1, 0);"
    "PRAGMA application_id = 1633907795;";

const char schema_migrate[] =
    "ALTER TABLE me ADD sum INTEGER;"
    "ALTER TABLE log ADD sum INTEGER;"
    "ALTER TABLE snapshot ADD sum INTEGER;"
    "ALTER TABLE part ADD sum INTEGER;"
    "UPDATE me SET sum = checksum(id, cluster, promise, term, vote);"
    "UPDATE log SET sum = checksum(i, term, kind, data);"
    "UPDATE snapshot SET sum = checksum(i, term, members, first, bytes);"
    "UPDATE part SET sum = checksum(i, data);"
    "CREATE TABLE meta (name TEXT PRIMARY KEY, data BLOB, sum INTEGER) WITHOUT ROWID;"
    "PRAGMA user_version = 2;";

// Checks the table definitions. A damaged definition can remain valid SQL: without its PRIMARY KEY,
// the log would look empty.
const char schema_verify[] =
    "SELECT count(*) = 5 FROM sqlite_schema WHERE sql IN ("
    "'CREATE TABLE me (id INTEGER, cluster INTEGER, promise INTEGER, term INTEGER, vote INTEGER,"
    " sum INTEGER)',"
    "'CREATE TABLE log (i INTEGER PRIMARY KEY, term INTEGER, kind INTEGER, data BLOB, sum "
    "INTEGER)',"
    "'CREATE TABLE snapshot (i INTEGER, term INTEGER, members BLOB, first INTEGER, bytes INTEGER,"
    " sum INTEGER)',"
    "'CREATE TABLE part (i INTEGER PRIMARY KEY, data BLOB, sum INTEGER)',"
    "'CREATE TABLE meta (name TEXT PRIMARY KEY, data BLOB, sum INTEGER) WITHOUT ROWID')";

// Rewrites the file with 1024-byte pages. The write-ahead log is turned off first, because SQLite
// cannot change the page size while it is on.
const char schema_reformat[] = "PRAGMA journal_mode = DELETE; PRAGMA page_size = 1024; VACUUM";

_Static_assert(SCHEMA_APPLICATION == 1633907795 && SCHEMA_FORMAT == 2 && SCHEMA_PAGE_BYTES == 1024,
               "these constants must match the SQL text above");

// The SQL function checksum(): FNV-1a over each value's type, followed by the integer or by the
// length and the bytes. Each step of FNV-1a is invertible, so a change within one byte always
// changes the result.
static void checksum(sqlite3_context *context, int count, sqlite3_value **values)
{
    uint64_t hash = FNV1A_BASIS;
    for (int i = 0; i < count; i++) {
        uint8_t head[9] = {(uint8_t)sqlite3_value_type(values[i])};
        bool is_integer = head[0] == SQLITE_INTEGER;
        const void *bytes = is_integer ? NULL : sqlite3_value_blob(values[i]);
        size_t len = bytes != NULL ? (size_t)sqlite3_value_bytes(values[i]) : 0;
        be_store(head + 1, is_integer ? (uint64_t)sqlite3_value_int64(values[i]) : len, 8);
        hash = fnv1a(fnv1a(hash, head, sizeof head), bytes, len);
    }
    sqlite3_result_int64(context, (sqlite3_int64)hash);
}

int schema_define_checksum(sqlite3 *handle)
{
    return sqlite3_create_function(handle, "checksum", -1, SQLITE_UTF8 | SQLITE_DETERMINISTIC, NULL,
                                   checksum, NULL, NULL);
}
