// SPDX-License-Identifier: MIT
// Examines a store file without disturbing a process that has it open.
#include "store.h"
#include "store_schema.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

bool store_check(const char *file, char *errmsg, size_t errmsg_size)
{
    static const char magic[] = "SQLite format 3";
    char header[sizeof magic] = "", copy[PATH_MAX];
    snprintf(copy, sizeof copy, "%s", file);
    int fd = open(file, O_RDWR | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    ssize_t len = fd >= 0 ? read(fd, header, sizeof header) : errno == ENOENT ? 0 : -1;
    // The directory must be writable too, because SQLite creates the file and its write-ahead log
    // there.
    int error = len < 0 || access(dirname(copy), W_OK | X_OK) != 0 ? errno : 0;
    if (fd >= 0) {
        close(fd);
    }
    bool is_foreign = len > 0 && memcmp(header, magic, sizeof magic) != 0;
    if (error != 0 || is_foreign) {
        snprintf(errmsg, errmsg_size, "cannot open %s: %s", file,
                 error != 0 ? strerror(error) : "the file is not a store");
    }
    return error == 0 && !is_foreign;
}

// Returns a URI for sqlite3_free() that opens the file without locks, or NULL. The newest values
// may be only in the write-ahead log. Without one, `immutable` keeps SQLite from creating it.
static char *unlocked_uri(const char *file)
{
    char path[PATH_MAX], wal[PATH_MAX + sizeof "-wal"];
    if (realpath(file, path) == NULL) {
        return NULL;
    }
    snprintf(wal, sizeof wal, "%s-wal", path);

    sqlite3_str *uri = sqlite3_str_new(NULL);
    sqlite3_str_appendall(uri, "file:");
    for (const char *at = path; *at != '\0'; at++) {
        sqlite3_str_appendf(uri, "%%%02x", (unsigned char)*at);
    }
    sqlite3_str_appendall(uri, access(wal, F_OK) == 0 ? "?vfs=unix-none" : "?immutable=1");
    return sqlite3_str_finish(uri);
}

// The exclusive mode keeps the log's index in private memory. A concurrent write can make the query
// fail, but the checksums keep it from returning a torn row.
static sqlite3_stmt *query_owner(sqlite3 *handle)
{
    static const char text[] =
        "SELECT data FROM meta WHERE name = '" STORE_NODE "' AND sum = checksum(name, data)";
    sqlite3_stmt *query = NULL;
    sqlite3_db_config(handle, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, (int *)NULL);
    if (schema_define_checksum(handle) == SQLITE_OK &&
        sqlite3_exec(handle, "PRAGMA locking_mode = EXCLUSIVE", NULL, NULL, NULL) == SQLITE_OK) {
        sqlite3_prepare_v2(handle, text, -1, &query, NULL);
    }
    return query;
}

bool store_peek_owner(const char *file, char *name, size_t name_size)
{
    const int flags = SQLITE_OPEN_READONLY | SQLITE_OPEN_URI;
    char *uri = unlocked_uri(file);
    sqlite3 *handle = NULL;
    sqlite3_stmt *query = NULL;
    if (uri != NULL && sqlite3_open_v2(uri, &handle, flags, NULL) == SQLITE_OK) {
        query = query_owner(handle);
    }

    bool is_found = query != NULL && sqlite3_step(query) == SQLITE_ROW;
    if (is_found) {
        sqlite3_snprintf((int)name_size, name, "%s", sqlite3_column_text(query, 0));
    }
    sqlite3_finalize(query);
    sqlite3_close(handle);
    sqlite3_free(uri);
    return is_found;
}
