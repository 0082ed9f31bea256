// SPDX-License-Identifier: MIT
// Maps SQLite result codes to error messages.
#include "fault.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

static const struct {
    int code;
    const char *meaning;
} faults[] = {
    {SQLITE_BUSY, "another process has it open"},
    {SQLITE_CANTOPEN,
     "it cannot be opened; it must be a file in a folder where this program may write"},
    {SQLITE_CORRUPT, "it is damaged; restore a backup, or remove it and join as a new member"},
    {SQLITE_FULL, "the disk is full"},
    {SQLITE_IOERR, "the disk fails"},
    {SQLITE_NOMEM, "there is no memory"},
    {SQLITE_NOTADB, "it is a file of another program"},
    {SQLITE_READONLY, "this program may not write it"},
};

static const char *meaning_of(int code)
{
    for (size_t i = 0; i < sizeof faults / sizeof *faults; i++) {
        if (faults[i].code == code) {
            return faults[i].meaning;
        }
    }
    return "it cannot be used";
}

void database_format_error(sqlite3 *handle, int code, char *why, size_t why_size)
{
    int type = code & 0xff; // the primary code; the high bits name the failed operation
    bool is_failure_logged =
        (sqlite3_errcode(handle) & 0xff) == type; // false: this program raised the error
    int error = type == SQLITE_CANTOPEN || type == SQLITE_IOERR ? sqlite3_system_errno(handle) : 0;
    snprintf(why, why_size, "%s (SQLite: %s%s%s)", meaning_of(type),
             is_failure_logged ? sqlite3_errmsg(handle) : sqlite3_errstr(type),
             error != 0 ? ", " : "", error != 0 ? strerror(error) : "");
}
