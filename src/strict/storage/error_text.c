// SPDX-License-Identifier: MIT
#include "error_text.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

static const struct {
    int code;
    const char *meaning;
} errors[] = {
    {SQLITE_BUSY, "the store is locked by another process"},
    {SQLITE_CANTOPEN, "cannot open the database; use a regular file in a writable directory"},
    {SQLITE_CORRUPT, "the store is corrupt"},
    {SQLITE_FULL, "the disk is full"},
    {SQLITE_IOERR, "cannot read or write the database"},
    {SQLITE_NOMEM, "out of memory"},
    {SQLITE_NOTADB, "the file is not a store"},
    {SQLITE_READONLY, "no permission to write the database"},
};

const char *error_text_meaning(int code)
{
    for (size_t i = 0; i < sizeof errors / sizeof *errors; i++) {
        if (errors[i].code == code) {
            return errors[i].meaning;
        }
    }
    return "database error";
}

void error_text_format(sqlite3 *handle, int code, char *errmsg, size_t errmsg_size)
{
    int type = code & 0xff; // SQLite's primary result code; the high bits name the failed operation
    bool is_from_sqlite =
        // False if this program, not SQLite, raised the error.
        (sqlite3_errcode(handle) & 0xff) == type;
    int error = type == SQLITE_CANTOPEN || type == SQLITE_IOERR ? sqlite3_system_errno(handle) : 0;
    snprintf(errmsg, errmsg_size, "%s (SQLite: %s%s%s)", error_text_meaning(type),
             is_from_sqlite ? sqlite3_errmsg(handle) : sqlite3_errstr(type), error != 0 ? ", " : "",
             error != 0 ? strerror(error) : "");
}
